using Etcd.Encryption;
using Etcd.Store.V2;

namespace Etcd.Restoring.Offline.Restore;

/// <summary>What a restored member shall be.</summary>
public sealed record RestoreRequest
{
    /// <summary>The snapshot, or a copy of a member's database.</summary>
    public required string SnapshotPath { get; init; }

    /// <summary>Read if <see cref="SnapshotPath"/> is <c>-</c>.</summary>
    public Stream? StandardInput { get; init; }

    /// <summary>Needed only for v2 keys and for a log: an encrypted database is copied as it is. With keys a wrong one shows here, and
    /// not at the member's start.</summary>
    public Keyring Keys { get; init; } = Keyring.None;

    /// <summary>Missing or empty.</summary>
    public required string DataDirectory { get; init; }

    /// <summary>Where the log goes; must not exist. Empty: into the data directory.</summary>
    public string WalDirectory { get; init; } = "";

    /// <summary>The member's; listed in <see cref="InitialCluster"/>.</summary>
    public required string Name { get; init; }

    /// <summary>Where other members will reach it.</summary>
    public required IReadOnlyList<string> PeerUrls { get; init; }

    /// <summary><c>name=url,…</c> of all members of the new cluster.</summary>
    public required string InitialCluster { get; init; }

    public required string InitialClusterToken { get; init; }

    /// <summary>Take a file without a checksum, or with a wrong one.</summary>
    public bool SkipsHashCheck { get; init; }

    /// <summary>Gets the path of the copy of a file without a checksum, and applies the log beside the original. It returns the v2 store,
    /// or null if there is no log.</summary>
    public Func<string, V2Store?>? ApplyLog { get; init; }

    /// <summary>Address space to map the database into, in bytes; 0 for the default.</summary>
    public long InitialMapBytes { get; init; }

    /// <summary>How far the revision jumps; everything before counts as compacted. 0: not at all.</summary>
    public ulong RevisionBump { get; init; }
}
