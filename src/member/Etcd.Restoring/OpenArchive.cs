using Etcd.Archive;
using Etcd.Archive.Reading;
using Etcd.Archive.Recovery;
using Etcd.Cli;
using Etcd.Encryption;
using Etcd.Foundation.Files;
using Etcd.Restoring.Job;
using Etcd.Settings;

namespace Etcd.Restoring;

/// <summary>An archive as one command sees it: its timelines as they were last read, and replays that show their progress.</summary>
internal sealed class OpenArchive : IDisposable, IProgress<ArchiveProgress>
{
    public const string AllowPlain = "allow-plain";

    private readonly CommandRun _run;
    private readonly MemberSettings? _writer;

    private OpenArchive(CommandRun run, string url)
    {
        (_run, _writer) = (run, LocalMember.FindWriterOf(url, run.Terminal));
        LocalMember.UseVariables(_writer?.Variables, run.Terminal);
        Store = CommandStores.Open(url, run.Terminal);
        Time = new LocalTime(run.Terminal);
        Progress = new ProgressLine(run.Terminal, TimeProvider.System);
    }

    public IObjectStore Store { get; }

    /// <summary>Oldest first; at least one.</summary>
    public IReadOnlyList<Timeline> Timelines { get; private set; } = [];

    /// <summary>Those of the flag or of this machine's member.</summary>
    public Keyring Keys => field ??= KeyFlag.ReadOrBorrow(_run, _writer);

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
            await archive.ReadTimelinesAsync();
            return archive;
        }
        catch
        {
            archive.Dispose();
            throw;
        }
    }

    public async Task ReadTimelinesAsync() => Timelines = await ArchiveReplay.ReadTimelinesAsync(Store, _run.Interrupted);

    public Task<RecoveryPlan> PlanAsync(RecoveryTarget target) =>
        new RecoveryPlanner(Store, Timelines).PlanAsync(target, _run.Interrupted);

    /// <param name="path">Becomes the database of that moment.</param>
    public Task<ReplayedState> ReplayAsync(RecoveryPlan plan, string path) =>
        new ArchiveReplay(RealFileSystem.Instance, Keys, TimeProvider.System, Progress.Warn, this)
            .RunAsync(plan, path, AllowsPlain, _run.Interrupted);

    public string Describe(RecoveryPlan plan, long revision) =>
        $"revision {revision} of timeline {plan.Timeline.Name.Number}, {Time.Print(plan.Time)}";

    public void Report(ArchiveProgress value) => new ShownProgress(Progress).Report(value);

    public void Dispose()
    {
        Progress.Dispose();
        Store.Dispose();
    }
}
