using Etcd.Foundation;
using Etcd.Foundation.Files;
using Etcd.Foundation.Health;
using Etcd.Foundation.Platform;
using Etcd.Foundation.Remedies;
using Etcd.Hosting.Configuration;
using Etcd.Settings;

namespace Etcd.Hosting.Restarting;

/// <summary>Follows the changes to the systemd unit that runs this member.</summary>
internal sealed class OwnUnit
{
    /// <summary>A token that <c>etcd check</c> has tried may end, too.</summary>
    private static readonly TimeSpan s_proofLifetime = TimeSpan.FromHours(1);

    private readonly string _name;
    private readonly UnitStamps _atStart;
    private readonly DateTime _recordAtStart;
    private readonly string[]? _serviceVariables;

    private OwnUnit(UnitFiles files)
    {
        (_name, _atStart) = (files.Name, new UnitStamps(files));
        _recordAtStart = _atStart.ReadRecordTime();
        _serviceVariables = ServiceVariablesOf(TryRead());
    }

    /// <summary>Whether root has just proved a start with other files than this member's. Any thread.</summary>
    public bool HasProvedChange { get => Volatile.Read(ref field); private set => Volatile.Write(ref field, value); }

    private string CheckCommand => _name == ServerLaunch.UsualUnit ? "etcd check" : ShellLine.Of($"etcd check --unit {_name}");

    /// <returns>Null unless a unit starts this program itself. A test runner or a container engine may be a service too.</returns>
    public static OwnUnit? Find()
    {
        string? name = Path.GetFileName(Environment.GetEnvironmentVariable(SystemdCredential.FolderVariable)) is [_, ..] withCredentials
            ? withCredentials
            : new RunningProcess(Environment.ProcessId).ReadService();
        try
        {
            UnitFiles? files = name is null ? null : UnitFiles.TryOpen(name);
            return files is not null && files.Values("ExecStart").Any(StartsEtcd) ? new(files) : null;
        }
        catch (Exception unknown) when (unknown is SettingsException or IOException or UnauthorizedAccessException)
        {
            return null; // The member must start all the same.
        }

        // The variables of a shell's command do not matter here.
        static bool StartsEtcd(string start) => ServiceUnit.Words(start).SelectMany(ServiceUnit.Words).ToArray() is [var program, ..] words
            && (MemberProcess.IsEtcd(program) || (words is [_, "-c" or "-ec", ..] && words.Contains(Environment.ProcessPath)));
    }

    /// <summary>Reads the unit again.</summary>
    /// <param name="changed">The next start's settings, if they have changed and the member can judge them itself.</param>
    /// <param name="doubt">What only root can settle.</param>
    /// <exception cref="SettingsException">The unit is gone or unreadable.</exception>
    public UnitFiles Read(out ParsedCommandLine? changed, out HealthProblem? doubt)
    {
        var files = UnitFiles.Open(_name);
        var stamps = new UnitStamps(files);
        bool isSameUnit = stamps.OfUnit.SequenceEqual(_atStart.OfUnit);
        bool isSameVariables = stamps.OfVariables.SequenceEqual(_atStart.OfVariables);
        ServerLaunch? launch = isSameUnit && !isSameVariables ? TryRead() : null;
        changed = _serviceVariables is not null && ServiceVariablesOf(launch)?.SequenceEqual(_serviceVariables) == true
            ? CommandLine.Parse(launch!.Arguments, launch.Variables)
            : null;
        RecordedVerdict verdict = stamps.ReadRecordTime() == _recordAtStart ? RecordedVerdict.None : stamps.FindVerdict(_atStart);
        HasProvedChange = verdict is RecordedVerdict.Passed or RecordedVerdict.PassedWithNewSecrets && !(isSameUnit && isSameVariables)
            && TimeProvider.System.GetUtcNow().UtcDateTime - stamps.ReadRecordTime() < s_proofLifetime;
        doubt = verdict switch
        {
            RecordedVerdict.PassedWithNewSecrets => new(Severity.Warning, "has a new secret that it neither uses nor checks yet")
            {
                Fix = $"run as root: {CheckCommand} && {SystemdService.Command("restart", _name)}",
            },
            RecordedVerdict.Broken => new(
                Severity.Error, $"could not start again: `{CheckCommand}` has found that systemd cannot set up its unit")
            {
                Fix = $"do not stop it; run `{CheckCommand}` as root on its machine, and follow its advice",
            },
            RecordedVerdict.None when changed is null && !(isSameUnit && isSameVariables) => new(
                Severity.Unknown, $"has a changed unit, setting or credential; only root can try it, with `{CheckCommand}` there")
            {
                Fix = $"run `{CheckCommand}` as root on its machine",
            },
            _ => null,
        };
        return files;
    }

    /// <summary>The package starts a lone member. A guide then writes a cluster's settings and starts the service, which does nothing.
    /// </summary>
    /// <returns>Null unless this is such a member, and the unit now describes another.</returns>
    public HealthProblem? FindMissedStart(PresentStart present)
    {
        IReadOnlyList<string> own = present.Options.Member.PeerUrls;
        if (present.HasPeers || !own.SequenceEqual(new ServerOptions().Member.PeerUrls) || TryRead() is not { } launch
            || CommandLine.Parse(launch.Arguments, launch.Variables) is not { Failure: null } next
            || next.Options.Member.PeerUrls.SequenceEqual(own))
        {
            return null;
        }
        return new(Severity.Warning, "still runs alone on localhost, and needs a restart to use its new settings")
        {
            Fix = $"`{SystemdService.Command("start", _name)}` does nothing while it runs. "
                + $"If you need none of its keys, run as root: {SystemdService.Command("restart", _name)}",
        };
    }

    /// <summary>This process reaches Vault and its bucket with the variables that it has, so it cannot try others.</summary>
    private static string[]? ServiceVariablesOf(ServerLaunch? launch) => launch is null ? null :
        [.. launch.Variables.Where(static each => ServiceVariables.Has(each.Key))
            .Select(static each => $"{each.Key}={each.Value}").Order(StringComparer.Ordinal)];

    /// <returns>Null if this user may not read a file, or systemd would skip one of its lines.</returns>
    private ServerLaunch? TryRead()
    {
        try
        {
            var launch = ServerLaunch.FromUnitFiles(UnitFiles.Open(_name)).WithoutPlaceholders();
            return launch.Unit!.EnvironmentFiles.SelectMany(EnvironmentFile.FindSkipped).Any() ? null : launch;
        }
        catch (SettingsException)
        {
            return null;
        }
    }
}
