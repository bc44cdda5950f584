using Etcd.Archive;
using Etcd.Archive.Format;
using Etcd.Archive.Writing;

namespace Etcd.Hosting.Restarting;

/// <summary>Tries an archive that a member is about to use, for <c>etcd check</c> and for the running member.</summary>
internal static class ArchiveTrial
{
    /// <summary>Lists the timelines' bases, and creates, reads and deletes one object.</summary>
    /// <exception cref="ArchiveException">The member could not use it.</exception>
    public static async Task RunAsync(IObjectStore store, IEnumerable<int> timelines, CancellationToken cancellationToken)
    {
        foreach (int timeline in timelines)
            await store.ListAsync(new ObjectNames(timeline).Bases, cancellationToken); // It fails if the user may not read the timeline.
        string probe = Leftovers.ProbeName(Guid.NewGuid());
        await store.CreateAsync(probe, "etcd check\n"u8.ToArray(), cancellationToken);
        try
        {
            await store.ReadAsync(probe, mostBytes: 1, cancellationToken);
        }
        finally
        {
            await Leftovers.DeleteAsync(store, [probe], cancellationToken);
        }
    }
}
