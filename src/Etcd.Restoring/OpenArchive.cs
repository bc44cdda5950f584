using Etcd.Archive;
using Etcd.Archive.Reading;
using Etcd.Archive.Recovery;
using Etcd.Archive.Stores;
using Etcd.Cli;
using Etcd.Cli.Text;
using Etcd.Encryption;
using Etcd.Foundation.Files;
using Etcd.Settings;

namespace Etcd.Restoring;

/// <summary>An archive as one command sees it: its timelines at the time of opening, and replays that show their progress.</summary>
internal sealed class OpenArchive : IDisposable, IProgress<ArchiveProgress>
{
    public const string AllowPlain = "allow-plain";

    /// <summary>Between the segments of a cluster that runs. An idle one writes every 10 s.</summary>
    public static readonly TimeSpan LongestPause = TimeSpan.FromSeconds(15);

    private readonly CommandRun _run;
    private readonly MemberSettings? _writer;

    private OpenArchive(CommandRun run, string url)
    {
        (_run, _writer) = (run, LocalMember.FindWriterOf(url, run.Terminal));
        LocalMember.UseVariables(_writer?.Variables, run.Terminal);
        Store = ObjectStores.Open(url);
        Time = new LocalTime(run.Terminal);
        Progress = new ProgressLine(run.Terminal, TimeProvider.System);
    }

    public IObjectStore Store { get; }

    /// <summary>Oldest first; at least one.</summary>
    public IReadOnlyList<Timeline> Timelines { get; private set; } = [];

    /// <summary>Those of the flag or of this machine's member, unless others are set.</summary>
    public Keyring Keys { get => field ??= KeyFlag.ReadOrBorrow(_run, _writer); set; }

    public LocalTime Time { get; }

    /// <summary>Also the way to print while the archive is open.</summary>
    public ProgressLine Progress { get; }

    public bool AllowsPlain => _run.Flags.IsOn(AllowPlain);

    /// <summary>For every command that replays or verifies.</summary>
    public static Flag PlainFlag() =>
        Flag.Bool(AllowPlain, value: false, "Accept objects that are not encrypted though earlier ones are; they may be forged");

    /// <exception cref="ArchiveException">It cannot be read, or holds nothing.</exception>
    public static async Task<OpenArchive> OpenAsync(CommandRun run, string url)
    {
        var archive = new OpenArchive(run, url);
        try
        {
            archive.Progress.Show(static () => "reading the archive's timelines");
            archive.Timelines = await Timeline.ReadAllAsync(archive.Store, run.Interrupted);
            return archive.Timelines.Count > 0 ? archive : throw new ArchiveException(
                ArchiveError.Rejected, $"{url} holds no archive",
                "use the members' --archive-url; `etcdctl archive status` shows it, and whether they write to it");
        }
        catch
        {
            archive.Dispose();
            throw;
        }
    }

    public Task<RecoveryPlan> PlanAsync(RecoveryTarget target) =>
        new RecoveryPlanner(Store, Timelines).PlanAsync(target, _run.Interrupted);

    /// <param name="path">Becomes the database of that moment.</param>
    public async Task<ReplayedState> ReplayAsync(RecoveryPlan plan, string path)
    {
        // Encrypted segments may follow a plain base, and what they hold must not reach the disk as plain text.
        if (!Keys.IsEmpty && plan.Timeline.Head.EncryptedSince is not null && plan.Bases.Any(static start => start.KeyNames is null))
            Keys.Use(Keys.Create(TimeProvider.System.GetUtcNow(), _run.Interrupted));
        var replay = new Replay(plan, RealFileSystem.Instance, path, TimeProvider.System)
        {
            Keys = Keys,
            AllowsPlain = AllowsPlain,
            Progress = this,
            SkippedBase = damage => Progress.Warn($"{damage.Message}; an older base is used instead"),
        };
        ReplayedState state = await replay.RunAsync(_run.Interrupted);
        if (!Keys.IsEmpty && replay.PlainObjects > 0)
            Progress.Warn($"this moment comes from {Plural.Of(replay.PlainObjects, "plain object")}, for which no key can vouch");
        return state;
    }

    public string Describe(RecoveryPlan plan, long revision) =>
        $"revision {revision} of timeline {plan.Timeline.Name.Number}, {Time.Print(plan.Time)}";

    public void Report(ArchiveProgress value) => Progress.Show(() => value.Step switch
    {
        ArchiveStep.Base => $"reading a base: {ByteCount.Format((ulong)value.Done)} of {ByteCount.Format((ulong)value.Total)}",
        ArchiveStep.Index => "indexing the keys",
        _ => $"reading the log: segment {value.Done} of {value.Total}",
    });

    public void Dispose()
    {
        Progress.Dispose();
        Store.Dispose();
    }
}
