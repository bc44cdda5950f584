namespace Etcd.Api.V2.Auth;

/// <summary>A named set of rights.</summary>
/// <param name="Grant">Only in requests: rights to add.</param>
/// <param name="Revoke">Only in requests: rights to take away.</param>
internal sealed record V2Role(string Name, V2Permissions Permissions, V2Permissions? Grant = null, V2Permissions? Revoke = null)
{
    public const string RootName = "root", GuestName = "guest";

    /// <summary>Built in: it is never stored, and cannot be changed.</summary>
    public static V2Role Root { get; } = new(RootName, V2Permissions.All);

    /// <summary>For callers without credentials, unless the operator made one of the same name before.</summary>
    public static V2Role Guest { get; } = new(GuestName, V2Permissions.All);
}
