namespace Etcd.Server.Lifecycle;

/// <summary>What a deployment serves on a member's ports, beside etcd's API. A deployment that serves something derives its own record.
/// The ports cannot open without it, so no service can come too late.</summary>
public record PortServices
{
    public static PortServices None { get; } = new();
}
