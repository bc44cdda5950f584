using Google.Protobuf;

namespace Etcd.Enrollment.Joining;

/// <summary>What all members should have in common. A new member gets it from another, or from the archive.</summary>
public sealed record ClusterSettings
{
    /// <summary>An empty value says that the flag stays unset.</summary>
    public IDictionary<string, string> Flags { get; init; } = new Dictionary<string, string>();

    /// <summary>By flag: the contents of files that hold no secret.</summary>
    public IDictionary<string, ByteString> Files { get; init; } = new Dictionary<string, ByteString>();

    /// <summary>Where the bucket and Vault are. Never a credential.</summary>
    public IDictionary<string, string> Variables { get; init; } = new Dictionary<string, string>();

    /// <summary>A data key that the member's encryption key must open; empty for none.</summary>
    public ByteString WrappedKey { get; init; } = ByteString.Empty;
}
