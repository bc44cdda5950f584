using System.Globalization;

namespace Etcd.Foundation.Sharing;

/// <summary>What the users of a member share.</summary>
public enum Resource
{
    Database,
    Disk,

    /// <summary>The memory for keys, their revisions and leases.</summary>
    State,

    /// <summary>The memory for connections, calls and watches.</summary>
    Sessions,

    /// <summary>File descriptors.</summary>
    Connections,
}

/// <summary>How much of a resource a user holds, and may hold.</summary>
public readonly record struct ShareUse(string User, Resource Resource, long Held, long Share)
{
    public const string RejectionStart = "etcdserver: the rest of ";

    public double Ratio => Held / Math.Max(Share, 1.0);

    public string ResourceName => Resource switch
    {
        Resource.Database => "the database",
        Resource.Disk => "the disk",
        Resource.State => "the memory for keys and leases",
        Resource.Sessions => "the memory for connections and watches",
        _ => "the possible connections",
    };

    public string Figures => $"user {User} holds {Format(Held)} and may hold {Format(Share)}";

    /// <summary>What the user can do about it.</summary>
    public string Fix => Resource switch
    {
        Resource.Database or Resource.Disk => "delete keys, and have the history compacted",
        Resource.State => "delete keys or revoke leases, and have the history compacted",
        _ => "close the connections and watches that are not needed",
    };

    /// <summary>The message of a request that would exceed the share.</summary>
    public string Rejection => $"{RejectionStart}{ResourceName} is kept for other users: {Figures}; {Fix}";

    private string Format(long amount) =>
        Resource == Resource.Connections ? amount.ToString(CultureInfo.InvariantCulture) : ByteCount.Format((ulong)Math.Max(amount, 0));
}
