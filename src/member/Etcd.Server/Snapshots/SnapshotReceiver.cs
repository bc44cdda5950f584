using System.Runtime.ExceptionServices;
using Etcd.Bolt;
using Etcd.Encryption;
using Etcd.Foundation;
using Etcd.Foundation.Files;
using Etcd.Foundation.Health;
using Etcd.Foundation.Logging;
using Etcd.Store.Backend;
using Etcd.Wal.Snapshots;

namespace Etcd.Server.Snapshots;

/// <summary>Saves the database of a leader's snapshot, which arrives as one stream or in parts. Thread-safe.</summary>
internal sealed class SnapshotReceiver(
    SnapshotDirectory directory, IFileSystem files, MemberOptions options, TimeProvider clock, Logger log) : IDisposable
{
    /// <summary>An unfinished database is deleted after so long without a part.</summary>
    public static readonly TimeSpan IdleLimit = TimeSpan.FromMinutes(5);

    private const string MakeRoom = "make room on the disk of its data directory; its own database stays until the new one is whole";

    /// <summary>A leader that still wants to send tries again much sooner.</summary>
    private static readonly TimeSpan s_rejectionLife = TimeSpan.FromSeconds(30);

    private readonly Lock _lock = new();
    private SnapshotTransfer? _incoming;
    private Arrived? _arrived;
    private SnapshotPart _last;
    private long _lastAt;
    private ExceptionDispatchInfo? _failedWrite;
    private volatile Rejection? _withoutRoom;
    private bool _isStopped;

    /// <inheritdoc cref="Peers.IPeerMember.SaveSnapshotDatabaseAsync"/>
    public async Task<long> SaveAsync(ulong index, Stream database, CancellationToken cancellationToken)
    {
        using SnapshotTransfer incoming = BeginTransfer(isFromOurs: false);
        byte[] buffer = new byte[BulkWriter.UnsyncedBytes];
        int read;
        try
        {
            while ((read = await database.ReadAtLeastAsync(buffer, buffer.Length, throwOnEndOfStream: false, cancellationToken)) > 0)
                await options.Executor.RunBlockingAsync(() => incoming.Write(buffer.AsSpan(0, read)));
            await options.Executor.RunBlockingAsync(() => Complete(incoming, index, cancellationToken));
        }
        catch (IOException full) when (DiskErrors.IsNoSpace(full))
        {
            // A stream does not say how long it is.
            ReportNoRoom($"the disk was full after {incoming.File.Length} bytes of the database");
            throw;
        }
        _withoutRoom = null;
        return incoming.File.Length;
    }

    /// <inheritdoc cref="Peers.IPeerMember.SaveSnapshotPartAsync"/>
    /// <remarks>A part is written while the next one arrives, which also reports a failure. Only the last part waits for the disk.</remarks>
    public async Task<SnapshotPart?> SavePartAsync(ReadOnlyMemory<byte> encoded, CancellationToken cancellationToken)
    {
        SnapshotPart? taken = await options.Executor.RunBlockingAsync(() => TakePart(encoded.Span, cancellationToken));
        _ = options.Executor.RunBlockingAsync(WriteBehind);
        return taken;
    }

    public bool HasDatabase(ulong index) => files.FileExists(directory.DatabasePath(index));

    /// <summary>What was learned of that database while it arrived. Only the first call gets it; an open can do without.</summary>
    public KnownPages? TakeKnownPages(ulong index) =>
        Interlocked.Exchange(ref _arrived, null) is { } arrived && arrived.Index == index ? arrived.Pages : null;

    public IEnumerable<HealthProblem> FindProblems() => _withoutRoom is { } last && clock.GetElapsedTime(last.At) < s_rejectionLife
        ? [new(Severity.Error, "has no room for the leader's snapshot") { Cause = last.Cause, Fix = MakeRoom }]
        : [];

    /// <summary>Called regularly: deletes what a sender has left unfinished, or what this member has got in another way.</summary>
    public void Look(ulong appliedIndex)
    {
        if (!_lock.TryEnter())
            return;
        try
        {
            if (_arrived?.Index <= appliedIndex)
                _arrived = null;
            if (clock.GetElapsedTime(_lastAt) >= IdleLimit || _last.Index <= appliedIndex)
                Drop();
        }
        finally
        {
            _lock.Exit();
        }
    }

    public void Dispose()
    {
        lock (_lock)
        {
            _isStopped = true;
            Drop();
        }
    }

    private SnapshotPart? TakePart(ReadOnlySpan<byte> encoded, CancellationToken cancellationToken)
    {
        SnapshotPart part = SnapshotPart.ReadHead(encoded);
        lock (_lock)
        {
            if (_isStopped)
                throw new IOException("the member is stopping");
            WriteBehind();
            (ExceptionDispatchInfo? failure, _failedWrite) = (_failedWrite, null);
            if (part.Offset > 0)
                failure?.Throw();
            if (part == _last)
                return part; // Its response was lost.
            if (part.Offset == 0)
                Begin(part);
            else if (_incoming is null || !part.Follows(_last))
                return null;
            Append(_incoming!, part, encoded, cancellationToken);
            return part;
        }
    }

    private void WriteBehind()
    {
        lock (_lock)
        {
            try
            {
                _incoming?.WriteHeld();
            }
            catch (Exception failure)
            {
                // A failed sync cannot be repeated, and a full disk needs the room.
                _failedWrite = ExceptionDispatchInfo.Capture(failure);
                Drop();
            }
        }
    }

    private void Begin(in SnapshotPart first)
    {
        Drop();
        if (files.LacksRoom(options.SnapDirectory, first.DatabaseBytes, out long free))
        {
            string cause = $"the database has {first.DatabaseBytes} bytes, and {free} are free";
            ReportNoRoom(cause);
            throw new IOException($"no space left on device: {cause}");
        }
        (_incoming, _lastAt, _withoutRoom) = (BeginTransfer(isFromOurs: true), clock.GetTimestamp(), null);
    }

    private SnapshotTransfer BeginTransfer(bool isFromOurs) =>
        new(directory.ReceiveDatabase(), new BoltArrival(files, options.KeptChecksumPath, hasBlankFreePages: isFromOurs));

    private void ReportNoRoom(string cause)
    {
        if (!FindProblems().Any())
            log.Error("no room for the leader's snapshot", ("path", options.SnapDirectory), ("cause", cause), ("fix", MakeRoom));
        _withoutRoom = new Rejection(cause, clock.GetTimestamp());
    }

    private void Append(SnapshotTransfer incoming, in SnapshotPart part, ReadOnlySpan<byte> encoded, CancellationToken cancellationToken)
    {
        Span<byte> plain = incoming.Buffer(part.Bytes);
        if (!SnapshotPart.TryUnpack(encoded, plain) || Crc32C.Update(_last.Crc, plain) != part.Crc)
            throw new IOException("the database was damaged on its way");
        incoming.Hold(part.Bytes);
        if (part.End == part.DatabaseBytes)
        {
            try
            {
                incoming.WriteHeld();
                Complete(incoming, part.Index, cancellationToken);
            }
            finally
            {
                Drop();
            }
        }
        (_last, _lastAt) = (part, clock.GetTimestamp());
    }

    private void Drop()
    {
        (IncomingDatabase? incoming, _incoming, _last) = (_incoming?.File, null, default);
        try
        {
            incoming?.Dispose();
        }
        catch (IOException failure)
        {
            log.Warn(
                "cannot delete an unfinished snapshot; the next start does", ("path", incoming!.TemporaryPath), LogField.Error(failure));
        }
    }

    /// <summary>Opens the key first, before raft hears of the snapshot: from then on the member has given up its own state.</summary>
    private void Complete(SnapshotTransfer incoming, ulong index, CancellationToken cancellationToken)
    {
        // The file of an earlier transfer stays, and may have another key.
        string path = HasDatabase(index) ? directory.DatabasePath(index) : incoming.File.TemporaryPath;
        try
        {
            if (DatabasePeek.ReadKeyHeader(files, path) is { } header)
                options.Keys.Open(header, "the leader's snapshot", cancellationToken);
        }
        catch (KeyException failure)
        {
            log.Error("rejected the leader's snapshot", LogField.Error(failure), ("fix", failure.Fix));
            throw new IOException(failure.Message, failure);
        }
        // Two leaders may send the same index, and what is noted must describe the file that gets the name.
        lock (_lock)
        {
            if (!HasDatabase(index))
                _arrived = new Arrived(index, incoming.Pages.Finish());
            incoming.File.Complete(index);
        }
    }

    private sealed record Arrived(ulong Index, KnownPages? Pages);

    private sealed record Rejection(string Cause, long At);
}
