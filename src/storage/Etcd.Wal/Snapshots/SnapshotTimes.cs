namespace Etcd.Wal.Snapshots;

/// <summary>What it takes to save a snapshot.</summary>
public enum SnapshotWork
{
    /// <summary>Making the bytes of a <c>.snap</c> file.</summary>
    Encode,

    /// <summary>Syncing a <c>.snap</c> file.</summary>
    Sync,

    /// <summary>All of a <c>.snap</c> file.</summary>
    Save,

    /// <summary>Syncing a database that the leader sent.</summary>
    DatabaseSync,

    /// <summary>All of such a database, from its first byte on.</summary>
    DatabaseSave,
}

/// <summary>Receives how long that takes.</summary>
/// <param name="Time">Measures.</param>
/// <param name="Took">Called on the saving thread; must be quick.</param>
public sealed record SnapshotTimes(TimeProvider Time, Action<SnapshotWork, TimeSpan> Took)
{
    /// <summary>Drops the times.</summary>
    public static SnapshotTimes Unobserved { get; } = new(TimeProvider.System, static (_, _) => { });

    internal long Begin() => Time.GetTimestamp();

    internal void End(SnapshotWork work, long began) => Took(work, Time.GetElapsedTime(began));
}
