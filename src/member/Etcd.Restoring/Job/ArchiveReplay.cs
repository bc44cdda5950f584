using Etcd.Archive;
using Etcd.Archive.Reading;
using Etcd.Archive.Recovery;
using Etcd.Cli.Text;
using Etcd.Encryption;
using Etcd.Foundation.Files;

namespace Etcd.Restoring.Job;

/// <summary>Replays a moment of an archive into a file for an operator, who is warned of damaged and of plain objects.</summary>
internal sealed class ArchiveReplay(
    IFileSystem files, Keyring keys, TimeProvider clock, Action<string> warn, IProgress<ArchiveProgress>? progress)
{
    /// <returns>At least one timeline, oldest first.</returns>
    /// <exception cref="ArchiveException">The archive cannot be read, or holds nothing.</exception>
    public static async Task<IReadOnlyList<Timeline>> ReadTimelinesAsync(IObjectStore store, CancellationToken cancellationToken) =>
        await Timeline.ReadAllAsync(store, cancellationToken) is { Count: > 0 } timelines ? timelines : throw new ArchiveException(
            ArchiveError.Rejected, $"{store.Url} holds no archive",
            "use the members' --archive-url; `etcdctl archive status` shows it, and whether they write to it");

    /// <param name="path">Becomes the database of that moment.</param>
    public async Task<ReplayedState> RunAsync(RecoveryPlan plan, string path, bool allowsPlain, CancellationToken cancellationToken)
    {
        // Encrypted segments may follow a plain base, and what they hold must not reach the disk as plain text.
        if (!keys.IsEmpty && plan.Timeline.Head.EncryptedSince is not null && plan.Bases.Any(static start => start.KeyNames is null))
            keys.Use(keys.Create(clock.GetUtcNow(), cancellationToken));
        var replay = new Replay(plan, files, path, clock)
        {
            Keys = keys,
            AllowsPlain = allowsPlain,
            Progress = progress,
            SkippedBase = damage => warn($"{damage.Message}; an older base is used instead"),
        };
        ReplayedState state = await replay.RunAsync(cancellationToken);
        if (!keys.IsEmpty && replay.PlainObjects > 0)
            warn($"this moment comes from {Plural.Of(replay.PlainObjects, "plain object")}, so the key cannot prove it genuine");
        return state;
    }
}
