using Etcd.Archive;
using Etcd.Archive.Reading;
using Etcd.Protocol.Joining;
using Etcd.Restoring.Offline;
using Google.Protobuf;

namespace Etcd.Restoring.Job;

/// <summary>The last CAs, clients and settings that a managed cluster has archived (docs/formats/archive.md#the-set-up).</summary>
internal sealed record NewestSetup(StoredSetup Stored, ArchivedSetup Content)
{
    private const uint ReadableVersion = 1;

    /// <exception cref="OfflineException">It is of a later version, or forged.</exception>
    public static NewestSetup Parse(StoredSetup stored)
    {
        const string Fix =
            "use the version of etcd that wrote the archive, or a newer one; `etcdutl restore --revive-clients` reads the data alone";
        try
        {
            ArchivedSetup setup = ArchivedSetup.Parser.ParseFrom(stored.Payload.Span);
            return setup.Version == ReadableVersion ? new NewestSetup(stored, setup) : throw new OfflineException(
                $"the archived CAs and settings have version {setup.Version}, and this program reads {ReadableVersion}", Fix);
        }
        catch (InvalidProtocolBufferException malformed)
        {
            throw new OfflineException("the archive's set-up is malformed", Fix, malformed);
        }
    }

    /// <param name="followed">The timelines whose set-up counts if they are later and have the same cluster's CAs, oldest first.</param>
    /// <returns>Null if the archive has none that can be used.</returns>
    public static async Task<NewestSetup?> FindAsync(
        Timeline restored, IReadOnlyList<Timeline> followed, RestoreContext context, CancellationToken cancellationToken)
    {
        try
        {
            NewestSetup? own = await ReadAsync([restored]);
            return followed is [.., var last] && last != restored && await ReadAsync(followed) is { } newest
                && (own is null || own.Content.CaLineage == newest.Content.CaLineage) ? newest : own;
        }
        catch (ArchiveException damage) when (damage.Error == ArchiveError.Damaged)
        {
            context.LeaveUndone(
                $"{damage.Message}; the CAs, clients and settings in the archive are ignored. Repeat each later `etcdctl client remove`");
            return null;
        }

        async Task<NewestSetup?> ReadAsync(IReadOnlyList<Timeline> timelines) =>
            await StoredSetup.FindAsync(timelines, restored, context.Keys, cancellationToken) is { } stored ? Parse(stored) : null;
    }

    /// <returns>Null unless it knows of changes that came after that index.</returns>
    public ArchivedSetup? IfAfter(Timeline timeline, ulong index) => Stored.IsAfter(timeline.Name, index) ? Content : null;
}
