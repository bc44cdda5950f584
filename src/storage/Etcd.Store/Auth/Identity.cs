namespace Etcd.Store.Auth;

/// <summary>Who asks.</summary>
/// <param name="UserName">Empty without credentials.</param>
/// <param name="AuthRevision">Auth revision the credentials were checked against; 0 without credentials.</param>
public readonly record struct Identity(string UserName, ulong AuthRevision)
{
    /// <summary>The proposer has judged the caller's rights. The entry names root, so that no member judges them again.</summary>
    public bool IsJudged { get; init; }

    public static Identity None => new("", 0);

    /// <summary>The server itself, for what it proposes without a client: root, which exists and may do everything as long as authentication is on.
    /// Its revision never gets old, so neither a change of users nor enabling authentication refuses a proposal that is under way.</summary>
    /// <remarks>Compat: Go's members check such an entry as that of any user. They put root's name there themselves.</remarks>
    public static Identity Server => new(AuthView.Root, ulong.MaxValue);
}
