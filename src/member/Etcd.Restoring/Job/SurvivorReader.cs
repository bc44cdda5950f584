using Etcd.Archive;
using Etcd.Archive.Format;
using Etcd.Archive.Reading;
using Etcd.Archive.Recovery;
using Etcd.Encryption;
using Etcd.Foundation.Files;
using Etcd.Protocol.Joining;
using Etcd.Restoring.Offline;
using Etcd.Restoring.Offline.Recover;
using Etcd.Store.AtRest;
using Etcd.Store.Membership;

namespace Etcd.Restoring.Job;

/// <summary>Reads a stopped member's data, or its archive if that is ahead (docs/formats/disk.md#recovering).</summary>
internal sealed class SurvivorReader(SurvivorSource source, RestoreContext context) : ISourceReader
{
    private const int CopyBytes = 1 << 20;

    private ArchiveComparison? _archive;
    private NewestSetup? _setup;
    private IReadOnlyList<Timeline> _timelines = [];

    public async Task<ArchivedSetup?> OpenAsync(CancellationToken cancellationToken)
    {
        _archive = await ArchiveComparison.MakeAsync(source, context.Files, cancellationToken);
        _timelines = source is { IgnoresArchive: true, Archive: not null }
            ? await ArchiveComparison.FindTimelinesAsync(source, context.Files, cancellationToken)
            : _archive?.Timelines ?? [];
        if (_archive?.Own is { } own && !context.Request.RevivesClients)
            _setup = await ExplainAsync(NewestSetup.FindAsync(own, [], context, cancellationToken));
        return _setup?.Content;
    }

    public async Task<SourceData> ReadAsync(Draft draft, CancellationToken cancellationToken)
    {
        (SurvivorDirectory directory, IFileSystem files) = (source.Directory, context.Files);
        // The replacement has locked the database that it replaces.
        bool isInPlace = files.ResolvePath(directory.DataDirectory) == files.ResolvePath(context.Request.DataDirectory);
        using IFile? locked = isInPlace ? null : SurvivorDirectory.Lock(files, directory.Folders.Database);
        StoppedMember log = directory.ReadLogAgain();
        ReplayedState state = _archive?.Plan is { } plan
            ? await ExplainAsync(context.Replay.RunAsync(plan, draft.Database, allowsPlain: false, cancellationToken))
            : ReplayLog(log, draft.Database, cancellationToken);
        Survivor survivor = directory.Survivor!;
        ulong index = _archive?.Plan?.LastIndex ?? survivor.LastIndex;
        (StoredContent content, LaterClients? later) = draft.Close(state, _setup?.IfAfter(_archive!.Own!, index));

        long highest = Math.Max(Math.Max(content.Revision, source.HighestRevision), _archive?.HighestRevision ?? 0);
        // With the time, two recoveries from one survivor cannot be mistaken for each other.
        ulong id = ClusterIdentity.ClusterId([survivor.ClusterId, survivor.MemberId, index, (ulong)context.Clock.GetUtcNow().UtcTicks]);
        string origin = _archive?.Plan is { Timeline.Name.Number: var number } ? $"timeline {number}" : $"member {survivor.Title}";
        return new SourceData(content, state.V2, RestorePoint.Raise(highest, context.Request.Bump), $"recover {id}", origin)
        {
            Claim = _archive is { IsForeign: true } ? null : Claim.Restored,
            ClusterId = id,
            Index = index,
            Plan = _archive?.Plan,
            Timelines = _timelines,
            FenceOwner = survivor.MemberId,
            LaterClients = later,
        };
    }

    private static async Task<T> ExplainAsync<T>(Task<T> readingArchive)
    {
        try
        {
            return await readingArchive;
        }
        catch (Exception failure) when (failure is ArchiveException or KeyException)
        {
            throw ArchiveComparison.Unreadable(failure);
        }
    }

    private ReplayedState ReplayLog(StoppedMember log, string database, CancellationToken cancellationToken)
    {
        Copy(context.Files, source.Directory.Database, database, cancellationToken);
        return new MemberReplay(context.Files, database, context.Keys, context.Clock)
            .Run(log.Start.Index, log.Snapshot?.Data ?? default, log.Entries, cancellationToken);
    }

    private static void Copy(IFileSystem files, string from, string to, CancellationToken cancellationToken)
    {
        using IFile original = files.OpenFile(from, FileOpenMode.Read), copy = files.OpenFile(to, FileOpenMode.Truncate);
        byte[] buffer = new byte[CopyBytes];
        for (long offset = 0; original.Read(offset, buffer) is > 0 and var read; offset += read)
        {
            cancellationToken.ThrowIfCancellationRequested();
            copy.Write(offset, buffer.AsSpan(0, read));
        }
        copy.Sync();
    }
}
