using System.ComponentModel;
using System.Text.Json;
using Etcd.App.Commands.Check;
using Etcd.App.Commands.Service;
using Etcd.Cli;
using Etcd.Foundation.Files;
using Etcd.Foundation.Platform;
using Etcd.Hosting.Configuration;
using Etcd.Protocol.Raft;
using Etcd.Server.Boot;
using Etcd.Settings;
using Etcd.Wal;

namespace Etcd.App.Commands.Rehearse;

/// <summary>The member that runs on this machine: its settings, its files and its process. Nothing here changes them.</summary>
internal sealed class RunningMember
{
    private const string NameSettings =
        "name the member's settings with --unit, --config-file (YAML), --env-file or --manifest. "
        + "Flags after -- are added to them, such as the --data-dir as this machine sees it";

    private readonly ServerLaunch _launch;
    private readonly ParsedCommandLine _parsed;

    /// <exception cref="BootException">Its settings or its log cannot be read.</exception>
    public RunningMember(CommandRun run)
    {
        try
        {
            _launch = FindLaunch(run);
            _parsed = _launch.Parse(out _);
        }
        catch (SettingsException unknown)
        {
            throw new BootException(unknown.Message, NameSettings, cause: unknown);
        }
        if (_parsed.Failure is { } mistake)
            throw new BootException($"this server would not start with {Origin}: {mistake}", "correct that setting before the move");
        if (AccessProblem.FindForReading(LogDirectory) is not null)
            throw new BootException($"{FileStatus.CurrentUser} may not read {LogDirectory}", "run this as root, or as the member's user");
        Identity = WriteAheadLog.Exists(RealFileSystem.Instance, LogDirectory)
            ? RunningLog.ReadIdentity(RealFileSystem.Instance, LogDirectory)
            : throw new BootException($"by {Origin}, the member's log is in {LogDirectory}, but there is none", NameSettings);
    }

    public string Origin => _launch.Origin;

    public ServerOptions Options => _parsed.Options;

    /// <summary>Its variables that Go's etcd ignores, and by which this server would demand certificates.</summary>
    public IEnumerable<string> ObsoleteCaVariables => ((string[])["ETCD_CA_FILE", "ETCD_PEER_CA_FILE"])
        .Where(name => Options.ConfigFile.Length == 0 && _launch.Variables.GetValueOrDefault(name)?.Length > 0);

    public MemberMetadata Identity { get; }

    public string LogDirectory => PathOf(Options.Member.LogDirectory);

    /// <summary>Of the process that has the database open; null if this user cannot see it.</summary>
    public int? ProcessId => RealFileSystem.Instance.FindLockHolder(PathOf(Options.Member.DatabasePath));

    /// <summary>As the member resolves it.</summary>
    public string PathOf(string path) => _launch.PathOf(path);

    /// <summary>Whether its settings switch a flag on.</summary>
    public bool Sets(string flag) => Options.Given.GetValueOrDefault(flag) is ['t' or 'T' or '1', ..];

    /// <inheritdoc cref="RunningLog.Open"/>
    public RunningLog? OpenLog(ulong after) => RunningLog.Open(RealFileSystem.Instance, LogDirectory, after);

    /// <summary>Does what <c>etcd check</c> does, and compares the settings with those of the running member.</summary>
    public async Task<CheckReport> CheckAsync(CancellationToken cancellationToken)
    {
        try
        {
            if (_launch.WorkingDirectory.Length == 0)
                return await InProcessCheck.RunAsync(Options, new CheckReport().WithWarnings(_parsed.Warnings), cancellationToken);
            string[] changes = ProcessId is { } id ? SettingsDrift.FindChanges(Options, new RunningProcess(id)) : [];
            return (await ServiceVerdict.RunAsync(_launch, cancellationToken)).WithProblems(SettingsDrift.FindUnreadFiles(_launch))
                .WithWarnings(changes is [] ? [] : [$"the running member has other values for {string.Join(", ", changes)}"]);
        }
        catch (Exception failure) when (failure is Win32Exception or SettingsException or JsonException)
        {
            throw new BootException(
                $"cannot run {Environment.ProcessPath} as the service's user: "
                    + (failure is Win32Exception { NativeErrorCode: var code } ? new Win32Exception(code) : failure).Message,
                "copy this program to a folder that all users may read, such as /opt, and run it there as root");
        }
    }

    private static ServerLaunch FindLaunch(CommandRun run)
    {
        bool hasDash = run.Flags.ArgumentsBeforeDash == 0;
        if (!hasDash && run.Arguments.Count > 0)
            throw new UsageException("etcd rehearse takes only flags; name a snapshot with --snapshot");
        ServerLaunch launch =
            hasDash && !LaunchFlags.AreGiven(run) ? new("the command line", [], run.Terminal.Environment) : FindNamed(run);
        return launch with { Arguments = [.. launch.Arguments, .. run.Arguments] };
    }

    /// <summary>If a script starts the server, only the running process has its settings.</summary>
    private static ServerLaunch FindNamed(CommandRun run)
    {
        try
        {
            return LaunchFlags.Find(run);
        }
        catch (SettingsException unknown) when (unknown.StartsOtherProgram && MemberProcess.FindIn(LaunchFlags.UnitOf(run)) is { } member)
        {
            return ServerLaunch.FromProcess(member);
        }
    }
}
