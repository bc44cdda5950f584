using Etcd.Foundation.Files;
using Etcd.Protocol.Raft;
using Etcd.Server.Peers;
using Etcd.Store.Backend;
using Etcd.Store.Membership;
using Etcd.Wal.Snapshots;

namespace Etcd.Server.Repairing;

/// <summary>Gets the state of another member, and lets a quorum confirm it.</summary>
/// <remarks>The source verifies its pages as it sends them, and the transfer has a checksum. So the file has what the source hashes, and
/// comparing the members' hashes needs no pass over it here.</remarks>
internal sealed class DatabaseFetch(
    OwnLog own, IReadOnlyList<StoredMember> members, SnapshotDirectory snapshots, IFileSystem files, PeerQuestions questions,
    MemberOptions options, TimeProvider clock)
{
    private const int HashAttempts = 3;

    private static readonly TimeSpan s_leastHashLimit = TimeSpan.FromMinutes(2);

    private int Quorum => ClusterView.QuorumOf(members);

    public static string DescribeLackOfRoom(MemberOptions options, long bytes) =>
        $"a second database needs {(bytes / 1_000_000) + 1} MB in {options.SnapDirectory}: make room";

    /// <returns>The snapshot. Its database is durable under the name of a received one.</returns>
    /// <exception cref="IOException">The source, the network or the disk failed, or no quorum has the same keys.</exception>
    public async Task<Snapshot> RunAsync(StoredMember source, CancellationToken cancellationToken)
    {
        string problem = "";
        using Stream stream = await questions.AskAsync(
            source.PeerUrls, options.RequestTimeout,
            (calls, url, token) => calls.OpenDatabaseAsync(url, own.ClusterId, own.MemberId, token),
            (_, failure) => problem = failure.Message, cancellationToken) ?? throw new IOException(problem);
        using var transfer = new DatabaseTransfer(stream, clock, cancellationToken);
        TransferHead head = await transfer.ReadHeadAsync();
        RequireUsable(head, source);
        StoredMember[] voters = [source, .. members.Where(member => !member.IsLearner && member.Id != own.MemberId && member != source)];
        // At once, before a compaction passes the revision.
        Task<PeerHash?[]> collecting = CollectHashesAsync(voters, head, cancellationToken);
        byte[] document = new byte[head.DocumentBytes];
        await transfer.ReadAsync(document);
        using IncomingDatabase incoming = snapshots.ReceiveDatabase();
        byte[] chunk = new byte[BulkWriter.UnsyncedBytes];
        while (incoming.Length < head.DatabaseBytes)
        {
            Memory<byte> part = chunk.AsMemory(0, (int)Math.Min(chunk.Length, head.DatabaseBytes - incoming.Length));
            await transfer.ReadAsync(part);
            await options.Executor.RunBlockingAsync(() => incoming.Write(part.Span));
        }
        await transfer.ReadEndAsync();
        if (DatabasePeek.ReadKeyHeader(files, incoming.TemporaryPath) is { } header)
            options.Keys.Open(header, $"the database of member {source.Name}", cancellationToken);
        PeerHash?[] hashes = await collecting;
        // A voter that was restarting may be back, and asking it costs less than another transfer. Those that have responded are not
        // asked again: a compaction may have removed what they differed in.
        if (!Confirm(hashes))
        {
            hashes = await Task.WhenAll(voters.Zip(
                hashes, async (voter, hash) => hash ?? await AskAsync(voter, head.Revision, head, cancellationToken)));
        }
        if (!Confirm(hashes))
        {
            throw new IOException($"no quorum confirms the keys of member {source.Name}; " + (hashes.Contains(null)
                ? "check that all other members run"
                : "their data may differ, which `etcdctl doctor` shows"));
        }
        files.DeleteFile(snapshots.DatabasePath(head.Metadata.Index));
        incoming.Complete(head.Metadata.Index);
        return new Snapshot(head.Metadata, document);
    }

    private void RequireUsable(TransferHead head, StoredMember source)
    {
        if (head.Metadata.Index < own.Contents.HardState.Commit)
            throw new IOException($"member {source.Name} is at index {head.Metadata.Index}, behind this member's log; was it restored?");
        if (files.FreeBytes(options.SnapDirectory) < head.DatabaseBytes)
            files.DeleteFile(options.DamagedDatabasePath); // This repair is about to replace it.
        if (files.LacksRoom(options.SnapDirectory, head.DatabaseBytes, out _))
            throw new IOException(DescribeLackOfRoom(options, head.DatabaseBytes));
    }

    /// <returns>For each voter, with null for one that did not respond.</returns>
    private async Task<PeerHash?[]> CollectHashesAsync(StoredMember[] voters, TransferHead head, CancellationToken cancellationToken)
    {
        PeerHash?[] hashes = [];
        for (int attempt = 0; attempt < HashAttempts && !Confirm(hashes); attempt++)
        {
            if (attempt > 0)
                await Task.Delay(options.ElectionTimeout / 2, clock, cancellationToken); // A voter may not have the revision yet.
            // Compat: for the revision of a compaction, only members that ran it give the hash of before. With 0 all give the present one.
            long asked = attempt == HashAttempts - 1 && hashes.Count(static hash => hash is not null) >= Quorum ? 0 : head.Revision;
            hashes = await Task.WhenAll(voters.Select(voter => AskAsync(voter, asked, head, cancellationToken)));
        }
        return hashes;
    }

    private Task<PeerHash?> AskAsync(StoredMember voter, long revision, TransferHead head, CancellationToken cancellationToken) =>
        questions.AskAsync(
            "hash kv", voter.Id, voter.PeerUrls, s_leastHashLimit + options.TimeToHash(head.DatabaseBytes),
            (calls, url, token) => calls.HashKvAsync(url, own.ClusterId, revision, token), cancellationToken);

    /// <param name="hashes">The source's first.</param>
    private bool Confirm(PeerHash?[] hashes) => hashes is [{ Refusal: null } wanted, ..] && hashes.Count(IsSame(wanted)) >= Quorum;

    private static Func<PeerHash?, bool> IsSame(PeerHash wanted) =>
        hash => hash is { Refusal: null } && (hash.Hash, hash.CompactRevision) == (wanted.Hash, wanted.CompactRevision);
}
