using Etcd.Archive;
using Etcd.Archive.Reading;
using Etcd.Offline;
using Etcd.Offline.Restore;
using Etcd.Protocol.Joining;
using Etcd.Store.AtRest;
using Etcd.Store.V2;

namespace Etcd.Restoring.Job;

/// <summary>Reads a snapshot file, and warns if the cluster's archive has later writes.</summary>
internal sealed class SnapshotReader(SnapshotSource source, RestoreContext context) : ISourceReader, IDisposable
{
    private SnapshotFile? _file;

    public Task<ArchivedSetup?> OpenAsync(CancellationToken cancellationToken)
    {
        _file = SnapshotFile.Open(context.Files, source.Path, source.StandardInput);
        return Task.FromResult<ArchivedSetup?>(null);
    }

    public async Task<SourceData> ReadAsync(Draft draft, CancellationToken cancellationToken)
    {
        string hash = Convert.ToHexStringLower(draft.Restore.Copy(_file!, source.Path, source.SkipsHashCheck));
        StoredContent content = draft.Restore.ReadContent(source.Path);
        long raised = RestorePoint.Raise(content.Revision, context.Request.Bump);
        if (BareDatabase.FindWarning(context.Files, source.Path) is { } warning)
            context.Warn(warning);
        if (source.Archive is { } archive)
            await CompareAsync(archive, content.Revision, raised, cancellationToken);
        return new SourceData(content, new V2Store(), raised, $"restore {hash} {raised}", $"snapshot {hash[..12]}");
    }

    public void Dispose() => _file?.Dispose();

    /// <summary>Only warns, because the operator has chosen this snapshot, and the archive keeps its later moments.</summary>
    private async Task CompareAsync(IObjectStore archive, long revision, long raised, CancellationToken cancellationToken)
    {
        try
        {
            if (await Timeline.ReadAllAsync(archive, cancellationToken) is [.., { Spans: [.., { To: var end }] }]
                && end.Revision > revision && end.Revision != raised)
            {
                context.Warn($"the snapshot ends at revision {revision}, and the archive {archive.Url} at revision {end.Revision}. "
                    + "To keep the later writes and removals of clients, restore from that URL in place of the file");
            }
        }
        catch (ArchiveException failure)
        {
            context.Warn($"cannot tell whether the archive has later writes than the snapshot: {failure.Message}");
        }
    }
}
