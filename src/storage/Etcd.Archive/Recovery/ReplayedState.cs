using Etcd.Archive.History;
using Etcd.Encryption;
using Etcd.Foundation.Files;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Raft;
using Etcd.Protocol.Wire;
using Etcd.Store;
using Etcd.Store.Alarms;
using Etcd.Store.Apply;
using Etcd.Store.AtRest;
using Etcd.Store.Auth;
using Etcd.Store.Backend;
using Etcd.Store.Lease;
using Etcd.Store.Membership;
using Etcd.Store.Mvcc;
using Etcd.Store.V2;

namespace Etcd.Archive.Recovery;

/// <summary>A member's state machine on a database file, without a member. No lease expires here, except by an entry. One thread at a
/// time.</summary>
/// <remarks>After <see cref="Dispose"/> the file is an ordinary member's database. The v2 store is only in memory.</remarks>
public sealed class ReplayedState : IDisposable
{
    private const int CompactionBatchRecords = 100_000;

    private readonly BatchingBackend _backend;
    private readonly StateMachine _machine;
    private (long Id, long? Seconds) _lastRevoked;

    internal ReplayedState(IFileSystem files, string path, ReplayStart start, long pendingBytes, Keyring keys, TimeProvider clock)
    {
        _backend = BatchingBackend.Open(files, path, new BackendOptions { MaxPendingBytes = () => pendingBytes, Keys = keys }, clock);
        try
        {
            Rooms = StoreRooms.Open(
                _backend, new V2Store(), new LessorOptions { MinimumTtlSeconds = start.MinimumLeaseSeconds },
                new MvccOptions { CompactionBatchLimit = CompactionBatchRecords }, new NoTokens(), Bcrypt.DefaultCost, start.MaxLearners);
            Rooms.LoadSnapshot(start.SnapshotIndex, start.V2Document);
            var options = new StateMachineOptions { LocalMemberId = 0, IsConfirmedAddition = Additions.Contains };
            _machine = new StateMachine(Kv, Leases, Auth, Cluster, V2, Alarms, options);
        }
        catch
        {
            Abandon();
            throw;
        }
    }

    /// <summary>Of the last entry that is applied.</summary>
    public ulong Index => _backend.ConsistentIndex;

    /// <summary>What the file is encrypted with; null if it is plain.</summary>
    public DataKey? Key => _backend.Key;

    public MvccStore Kv => Rooms.Mvcc;

    public Lessor Leases => Rooms.Leases;

    public AuthStore Auth => Rooms.Auth;

    public AlarmStore Alarms => Rooms.Alarms;

    public Cluster Cluster => Rooms.Cluster;

    public V2Store V2 => Rooms.V2;

    internal StoreRooms Rooms { get; }

    /// <summary>Must have read the later entries before one that <see cref="IsInDoubt"/> is applied.</summary>
    internal ConfirmedAdditions Additions { get; } = new();

    internal long Bytes => Rooms.Bytes + V2.CountHistoryBytes();

    /// <summary>The time to live with which a lease was granted, also if it is the last one that was revoked; null for any other.</summary>
    public long? GrantedSecondsOf(long lease) =>
        Leases.TimeToLive(lease, withKeys: false, TimeSpan.Zero)?.GrantedSeconds
        ?? (lease == _lastRevoked.Id ? _lastRevoked.Seconds : null);

    public void Dispose()
    {
        Kv.Dispose();
        _backend.Dispose();
    }

    /// <summary>Closes the file without a commit.</summary>
    internal void Abandon()
    {
        _backend.Abandon();
        _backend.Dispose();
    }

    /// <summary>Whether the next entry would be rejected here, although the cluster may have accepted it under another flag.</summary>
    internal bool IsInDoubt(in Entry entry)
    {
        try
        {
            return entry.Type == EntryType.ConfChange
                && Cluster.Validate(ConfChangeCodec.Read(entry.Data), inDatabase: false)?.DependsOnLearnerLimit() == true;
        }
        catch (WireFormatException)
        {
            return false; // Apply reports it.
        }
    }

    internal void Encrypt() => _backend.Defragment();

    /// <param name="entry">The stores may keep its data.</param>
    internal AppliedEntry Apply(in Entry entry, long unixNanoseconds)
    {
        if (EntryWrites.Of(entry)?.RevokedLease is { } lease)
            _lastRevoked = (lease, GrantedSecondsOf(lease));
        AppliedEntry applied = Rooms.Apply(_machine, entry, TimeSpan.Zero, unixNanoseconds, out _);
        applied.Result.Large?.Dispose();
        if (_backend.IsFull)
            Commit();
        return applied;
    }

    /// <summary>Does what a member's other loops would: makes the writes visible, and finishes compactions.</summary>
    internal void Settle(CancellationToken cancellationToken)
    {
        Kv.Publish();
        while (Kv.HasCompactionWork || Kv.HasIndexWork)
        {
            cancellationToken.ThrowIfCancellationRequested();
            if (!Kv.HasIndexWork)
                Kv.CompactionStep();
            CheckRoom();
            Kv.Publish();
        }
    }

    internal void Commit()
    {
        Kv.Publish();
        _backend.CommitNow();
        CheckRoom();
    }

    private void CheckRoom()
    {
        if (_backend.Health == BackendHealth.OutOfSpace)
            throw new IOException("no space left on device");
    }

    private sealed class NoTokens : IAuthTokens
    {
        public EtcdError? Assign(string userName, string simpleToken, ulong index, ulong authRevision, out string token)
        {
            token = "";
            return null;
        }

        public void InvalidateUser(string userName)
        {
        }

        public void Enable()
        {
        }

        public void Disable()
        {
        }
    }
}
