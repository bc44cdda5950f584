using System.Collections.Concurrent;
using Etcd.Foundation.Health;
using Etcd.Foundation.Logging;
using Etcd.Protocol.Raft;
using Etcd.Server.Applying;
using Etcd.Server.Capabilities;
using Etcd.Server.Loop;
using Etcd.Server.Peers;
using Etcd.Store;
using Etcd.Store.Backend;

namespace Etcd.Server.Snapshots;

/// <summary>Sends a snapshot when raft asks for one. It captures the currently applied state and hands it to the network
/// (docs/formats/peer.md#snapshot-transfer).</summary>
/// <remarks>The index in raft's request is ignored. The database, the members and the v2 store agree only between entries, so the snapshot
/// is taken on the apply thread. The network sends it from a view of the database that later writes do not change.</remarks>
internal sealed class SnapshotSender(
    StoreRooms rooms, IPeerNetwork network, ApplyInbox apply, AppliedPosition applied, LoopInbox raft, RaftView view,
    ClusterCapabilities capabilities, PeerQuestions questions, Func<ulong> nextId, MemberOptions options, TimeProvider clock, Logger log)
{
    private const int CopyBytes = 128 * 1024;

    private static readonly TimeSpan s_warningInterval = TimeSpan.FromMinutes(1);

    /// <summary>How long a failed transfer is reported as a problem. A transfer that keeps failing fails again well within this
    /// time.</summary>
    private static readonly TimeSpan s_failureLife = TimeSpan.FromSeconds(30);

    // The index of the last snapshot sent to each member. Raft uses it only as a guess of where to continue, so it is harmless if a second
    // transfer, which the network rejects, overwrites it.
    private readonly ConcurrentDictionary<ulong, ulong> _sentIndexes = new();
    private readonly ConcurrentDictionary<ulong, (string Cause, long At)> _failures = new();
    private long? _warnedAt;

    /// <summary>Lets the apply loop take the snapshot when it is between two entries. Any thread.</summary>
    /// <param name="wanted">Raft's Snap message.</param>
    public void Send(Message wanted) => apply.Commands.Add(() =>
    {
        if (!TrySend(wanted))
            raft.Tell(new LoopEvent.SnapshotSent(wanted.To, Index: null));
    });

    /// <summary>Tells raft whether a snapshot arrived. It is called once for each snapshot that was handed to the network.</summary>
    public void Ended(ulong memberId, bool succeeded) =>
        raft.Tell(new LoopEvent.SnapshotSent(memberId, succeeded ? _sentIndexes[memberId] : null));

    /// <summary>Reports failing transfers to new members. Such a member has not published a client URL yet, so it cannot be asked for its
    /// own problems. Any thread may call it.</summary>
    public IEnumerable<HealthProblem> FindProblems() => _failures
        .Where(failure => clock.GetElapsedTime(failure.Value.At) < s_failureLife
            && rooms.Cluster.Current.Find(failure.Key) is { IsStarted: false })
        .Select(static failure => new HealthProblem(Severity.Warning, $"cannot send a snapshot to the new member {failure.Key:x}")
        {
            Cause = failure.Value.Cause,
            Fix = "the transfer is repeated by itself; if the new member rejects it, the log there names the fix",
        });

    private bool TrySend(Message wanted)
    {
        if (!AppliedState.IsSettled(rooms, applied))
            return false;
        if (rooms.Backend.Key is not null && !CanDecrypt(wanted.To))
            return false;
        AppliedState state;
        try
        {
            state = AppliedState.Capture(rooms, applied);
        }
        catch (IOException exception)
        {
            log.Warn("cannot take a snapshot for another member", LogField.Hex("to", wanted.To), LogField.Error(exception));
            return false;
        }
        Message message = wanted with { Snapshot = new Snapshot(state.Metadata, Data: default) };
        log.Info(
            "sending merged snapshot", ("snapshot-index", state.Metadata.Index), LogField.Hex("remote-peer-id", wanted.To),
            ("bytes", state.Database.Length));
        _sentIndexes[wanted.To] = state.Metadata.Index;
        network.SendSnapshot(new OutgoingSnapshot(
            message, state.Document, state.Database.Length, (target, token) => CopyAsync(state.Database, target, token), state.Dispose)
        {
            TrySendPartsAsync = (post, token) => TrySendPartsAsync(wanted, state, post, token),
        });
        return true;
    }

    private async Task<bool> TrySendPartsAsync(Message wanted, AppliedState state, PartPost post, CancellationToken cancellationToken)
    {
        // Query the receiver directly: a member needs a snapshot right after it connects, before its capabilities are known.
        if (rooms.Cluster.Current.Find(wanted.To) is not { } receiver
            || await questions.VersionsAsync(receiver, cancellationToken) is not { } program
            || !Feature.SnapshotParts.IsSupportedBy(program))
        {
            return false;
        }
        var whole = new SnapshotPart(nextId(), state.Metadata.Index, state.Database.Length, Offset: 0, Bytes: 0, Crc: 0);
        var upload = new PartUpload(
            wanted.To, whole, buffer => state.Database.Read(buffer.Span), () => view.IsLeader && view.Term == wanted.Term, options,
            clock, log);
        try
        {
            await upload.RunAsync(post, cancellationToken);
        }
        catch (IOException failure) when (view.IsLeader)
        {
            _failures[wanted.To] = (failure.Message, clock.GetTimestamp());
            throw;
        }
        _failures.TryRemove(wanted.To, out _);
        return true;
    }

    // Go's etcd would replace its database with the encrypted file, and then exit at every start.
    private bool CanDecrypt(ulong memberId)
    {
        bool? supports = capabilities.Supports(memberId, Feature.Encryption);
        if (supports == false && (_warnedAt is not { } last || clock.GetElapsedTime(last) >= s_warningInterval))
        {
            _warnedAt = clock.GetTimestamp();
            log.Error(
                "a member needs a snapshot, and its program cannot read an encrypted one", LogField.Hex("remote-peer-id", memberId),
                ("fix", "run this program on that member, with --encryption-key"));
        }
        return supports == true;
    }

    private static async Task CopyAsync(BackendSnapshot database, Stream target, CancellationToken cancellationToken)
    {
        byte[] chunk = new byte[CopyBytes];
        int read;
        while ((read = database.Read(chunk)) > 0)
            await target.WriteAsync(chunk.AsMemory(0, read), cancellationToken);
    }
}
