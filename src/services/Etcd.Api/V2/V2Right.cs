namespace Etcd.Api.V2;

/// <summary>What a route of the v2 API does, which decides who may call it (docs/secure/security.md#routes).</summary>
internal enum V2Right
{
    /// <summary>Reads, writes or watches keys.</summary>
    Keys,

    /// <summary>Shows members, statistics, or whether v2's authentication is on. Clients ask for these before they use keys.</summary>
    Status,

    /// <summary>Shows or changes v2's users, roles and switch.</summary>
    Accounts,

    /// <summary>Adds, changes or removes a member.</summary>
    Membership,
}
