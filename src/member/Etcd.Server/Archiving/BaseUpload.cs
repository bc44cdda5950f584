using Etcd.Archive;
using Etcd.Archive.Format;
using Etcd.Archive.Writing;
using Etcd.Foundation.Files;
using Etcd.Foundation.Logging;
using Etcd.Store.Backend;
using Etcd.Store.V2;

namespace Etcd.Server.Archiving;

/// <summary>Copies the member's state into the archive, from a view of the database that later writes do not touch.</summary>
/// <param name="partBytes">Uncompressed.</param>
internal sealed class BaseUpload(
    IObjectStore store, ArchiveSource source, ForkWatch forks, IFileSystem files, MemberOptions options, Func<int> partBytes,
    TimeProvider clock, Logger log)
{
    private const int CopyBytes = 64 << 10;

    /// <summary>Any commit may hold this much for a moment.</summary>
    private const long HarmlessBytes = 16 << 20;

    private static readonly TimeSpan s_roomInterval = TimeSpan.FromMilliseconds(100);

    public long WrittenBytes { get; private set; }

    /// <param name="anchor">The chain's head before this call.</param>
    /// <param name="proof">The last one; null if there is no base to compare this member with.</param>
    public async Task RunAsync(Hashed<SegmentHeader> anchor, Proof? proof, CancellationToken cancellationToken)
    {
        if (proof is { IsMismatch: true } && proof.MemberId == source.MemberId)
        {
            throw Rejected(
                "this member's data differs from the archive's, and may be the wrong one",
                "run `etcdctl endpoint hashkv --cluster` and replace a member that differs; if none does, choose a new --archive-url");
        }
        if (source.Rooms.Alarms.HasCorrupt)
            throw Rejected("the cluster has a CORRUPT alarm, and this member may be the damaged one", "run `etcdctl doctor`");
        long began = clock.GetTimestamp();
        var objects = new ObjectWriter(store);
        if (await source.CaptureAsync(mark => Capture(mark, anchor), cancellationToken) is not { } copy)
            return;
        var writer = new BaseWriter(objects, copy.Header, partBytes(), options.Keys.Current);
        try
        {
            await UploadWhileThereIsRoomAsync(copy, writer, cancellationToken);
        }
        catch (ArchiveException) when (!writer.MayBeComplete)
        {
            await RemoveAsync(copy.Header, cancellationToken);
            throw;
        }
        finally
        {
            WrittenBytes += objects.WrittenBytes;
        }
        log.Info(
            "archived a base", ("revision", copy.Header.Mark.Revision), ("database-bytes", copy.Header.DatabaseBytes),
            ("stored-bytes", objects.WrittenBytes), ("took", clock.GetElapsedTime(began)));
    }

    private static ArchiveException Rejected(string message, string fix) => new(ArchiveError.Rejected, message, fix);

    private Copy Capture(Mark mark, Hashed<SegmentHeader> anchor)
    {
        V2Capture v2 = source.Rooms.V2.Capture();
        BackendSnapshot database = source.Rooms.Backend.OpenSnapshot();
        var header = new BaseHeader
        {
            Name = ObjectNames.NewBase(mark, source.MemberId),
            Mark = mark,
            Anchor = anchor.Header,
            AnchorHash = anchor.Hash,
            DatabaseBytes = database.Length,
            V2Bytes = v2.Length,
            StateBytes = source.StateBytes,
            MinimumLeaseSeconds = options.MinimumLeaseSeconds,
            MaxLearners = options.MaxLearners,
            KeyNames = database.Key?.Envelope.KeyNames,
            KeyCreated = database.Key?.Envelope.Created,
            EarlierEnds = forks.EarlierEnds,
        };
        return new Copy(header, database, v2);
    }

    private async Task UploadWhileThereIsRoomAsync(Copy copy, BaseWriter writer, CancellationToken cancellationToken)
    {
        using var abandoned = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        Task upload = UploadAsync(copy, writer, abandoned.Token);
        try
        {
            while (!upload.IsCompleted)
            {
                CheckRoom();
                await Task.Delay(s_roomInterval, clock, cancellationToken);
            }
            await upload;
        }
        finally
        {
            abandoned.Cancel();
            await upload.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
            copy.Dispose();
        }
    }

    private static async Task UploadAsync(Copy copy, BaseWriter writer, CancellationToken cancellationToken)
    {
        byte[] chunk = new byte[CopyBytes];
        for (int read; (read = copy.Database.Read(chunk)) > 0;)
            await writer.AppendAsync(chunk.AsMemory(0, read), cancellationToken);
        foreach (ReadOnlyMemory<byte> piece in copy.V2.Pieces())
            await writer.AppendAsync(piece, cancellationToken);
        await writer.CompleteAsync(cancellationToken);
    }

    // The pages that the copy sees are not reused, so the database grows under a slow store.
    private void CheckRoom()
    {
        BatchingBackend backend = source.Rooms.Backend;
        long held = backend.PendingPageBytes;
        if (held > HarmlessBytes && (backend.HasTakenHalfOfTheRoom(held) || held > files.FreeBytes(options.SnapDirectory)))
        {
            throw Rejected(
                $"the database grew by {held >> 20} MiB during the upload, and has little room left",
                "give the archive a faster store or network, raise --quota-backend-bytes, or free disk space");
        }
    }

    // Attempt after attempt would fill the store. What cannot be removed now is left to the retention.
    private async Task RemoveAsync(BaseHeader header, CancellationToken cancellationToken)
    {
        try
        {
            await Retention.DeleteBaseAsync(store, new ObjectNames(header.Anchor.Timeline.Number), header.Name, cancellationToken);
        }
        catch (ArchiveException failure)
        {
            log.Debug("failed to remove an incomplete base", ("base", header.Name), LogField.Error(failure));
        }
    }

    private sealed record Copy(BaseHeader Header, BackendSnapshot Database, V2Capture V2) : IDisposable
    {
        public void Dispose() => Database.Dispose();
    }
}
