using System.Globalization;
using Etcd.Archive;
using Etcd.Archive.Recovery;
using Etcd.Restoring.Offline;

namespace Etcd.Restoring.Job;

/// <summary>A moment of an archive as settings give it. An empty text is not set, and with none set it is the newest moment.</summary>
internal sealed record MomentText(string At = "", string Revision = "", string Timeline = "")
{
    /// <summary>Gives the source that a setting names.</summary>
    /// <param name="from">An archive's URL, or the path of a snapshot file.</param>
    /// <param name="archive">The opened store of that URL. For a snapshot it is the cluster's own archive, or null.</param>
    /// <exception cref="OfflineException">The texts do not name one moment of that source.</exception>
    public RestoreSource SourceOf(string from, IObjectStore? archive, TimeProvider clock)
    {
        if (!RestoreSource.IsArchive(from))
        {
            return this == new MomentText()
                ? new SnapshotSource(from) { Archive = archive }
                : throw new OfflineException("a time, revision or timeline cannot be used with a snapshot file, which has only one moment");
        }
        if (At.Length > 0 && Revision.Length > 0)
            throw new OfflineException("a revision and a time cannot be set at the same time, choose one");
        return new ArchiveMoment(archive!, new RecoveryTarget
        {
            Timeline = (int?)Positive("timeline", Timeline, int.MaxValue),
            Revision = Positive("revision", Revision, long.MaxValue),
            Time = At.Length > 0 ? ReadTime(clock) : null,
        });
    }

    private static long? Positive(string name, string text, long largest) =>
        text.Length == 0 ? null
        : long.TryParse(text, CultureInfo.InvariantCulture, out long number) && number > 0 && number <= largest ? number
        : throw new OfflineException($"the {name} must be between 1 and {largest}, not {text}");

    private DateTimeOffset ReadTime(TimeProvider clock)
    {
        try
        {
            // The report names the time that was understood.
            return new TypedTime(clock.GetUtcNow(), clock.LocalTimeZone, tell: static _ => { }).Parse(At);
        }
        catch (FormatException problem)
        {
            throw new OfflineException($"the time \"{At}\": {problem.Message}", cause: problem);
        }
    }
}
