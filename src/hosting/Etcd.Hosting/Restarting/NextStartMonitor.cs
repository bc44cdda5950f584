using Etcd.Archive;
using Etcd.Archive.Reading;
using Etcd.Archive.Stores;
using Etcd.Foundation.Health;
using Etcd.Foundation.Logging;
using Etcd.Foundation.Platform;
using Etcd.Hosting.Configuration;
using Etcd.Server.Boot;
using Etcd.Settings;

namespace Etcd.Hosting.Restarting;

/// <summary>The health check by which a running member reports the verdict on its next start to doctor and <c>ok-to-stop</c>. It has all
/// that it needs in memory, so it would otherwise find a missing or broken file only at that start.</summary>
internal sealed class NextStartMonitor(PresentStart present)
{
    private static readonly TimeSpan s_interval = TimeSpan.FromSeconds(30), s_archiveLimit = TimeSpan.FromSeconds(3);

    /// <summary>Any one of these will do.</summary>
    private static readonly string[] s_openSsl = ["libssl.so.3", "libssl.so.4", "libssl.so.1.1"];

    /// <summary>The member checks its key with the secrets of its start, such as a token that has ended since.</summary>
    private static readonly HealthProblem s_needsRestart = new(Severity.Warning, "cannot use its encryption key until it is restarted")
    {
        Fix = "restart it; `etcd check` has passed with its new settings and credentials",
    };

    // A pipe has no length, and cannot be read twice.
    private readonly bool _hasConfigFile = File.Exists(present.Options.ConfigFile) && new FileInfo(present.Options.ConfigFile).Length > 0;
    private readonly OwnUnit? _unit = present.Options.OwnsProcess ? OwnUnit.Find() : null;
    private readonly bool _hadOpenSsl = s_openSsl.Any(SharedLibraries.IsInstalled);
    private readonly bool _hadTpmLibraries = CredentialTool.FindMissingTpmLibrary() is null;
    private volatile HealthProblem[] _problems = [];

    private SharedRefresh Refresh => field ??= new SharedRefresh(Look);

    public void Declare()
    {
        present.Member.Health.Add("start-files", HealthRisk.Restart, () => _problems, Refresh.RunAsync);
        present.Member.Health.Revise = (check, problem) =>
            check == "encryption-key" && problem.Level != Severity.Warning && _unit is { HasProvedChange: true }
                ? s_needsRestart
                : problem;
    }

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        using var timer = new PeriodicTimer(s_interval);
        while (await timer.WaitForNextTickAsync(cancellationToken))
            await Refresh.RunAsync().WaitAsync(cancellationToken);
    }

    /// <summary>Later errors often follow from the first, so only that one is reported.</summary>
    private void Look()
    {
        HealthProblem[] all = [.. StartFinding.Collect(("settings", FindProblems)).Select(static finding => finding.Problem)];
        _problems =
        [
            .. all.Where(static each => each.Level == Severity.Error).Take(1),
            .. all.Where(static each => each.Level != Severity.Error).DistinctBy(static each => each.Summary),
        ];
    }

    private IEnumerable<HealthProblem> FindProblems()
    {
        ParsedCommandLine? changed = null;
        HealthProblem? doubt = null;
        UnitFiles? unit = _unit?.Read(out changed, out doubt);
        ServerOptions next = changed is null ? ReadConfigFile()
            : changed.Failure is { } mistake ? throw new BootException(mistake, "correct that setting") : changed.Options;
        List<StartFinding> findings = new NextStart(next, present, Logger.None, CancellationToken.None).Judge();
        findings.AddRange(StartFinding.Collect(("libraries", () => CheckLibraries(next, unit)), ("archive", () => CheckArchive(next))));
        if (unit is not null)
        {
            // Settings that root has proved and this member cannot read may name other files.
            IEnumerable<string> paths = changed is null && _unit!.HasProvedChange ? []
                : NextBoot.PathsOf(next, Environment.GetEnvironmentVariable).Select(Path.GetFullPath);
            findings.AddRange(new NextBoot(unit, paths, isRunning: true, isMember: true).Judge());
        }
        return findings.Select(static finding => finding.Problem)
            .Concat(new[] { _unit?.FindMissedStart(present), doubt }.OfType<HealthProblem>());
    }

    /// <summary>The archive in use has health checks of its own, and a restart makes it no worse. Root's trial counts for more than this
    /// one, because the next start may have other credentials.</summary>
    private IEnumerable<HealthProblem> CheckArchive(ServerOptions next)
    {
        if (next.ArchiveUrl.Length == 0 || next.ArchiveUrl == present.Options.ArchiveUrl || _unit is { HasProvedChange: true })
            return [];
        using var limit = new CancellationTokenSource(s_archiveLimit);
        try
        {
            TryAsync().GetAwaiter().GetResult();
            return [];
        }
        catch (Exception failure) when (failure is ArchiveException or OperationCanceledException)
        {
            return
            [
                new(Severity.Error, "would not be backed up after its next start: the archive in its new settings does not work")
                {
                    Cause = failure is ArchiveException ? failure.Message : $"no response within {s_archiveLimit.TotalSeconds:0} s",
                    Fix = "correct its archive-url; `etcd check` on its machine says more",
                },
            ];
        }

        async Task TryAsync()
        {
            using IObjectStore store = ObjectStores.Open(next.ArchiveUrl);
            await ArchiveTrial.RunAsync(store, await TimelineReader.ListTimelinesAsync(store, limit.Token), limit.Token);
        }
    }

    private ServerOptions ReadConfigFile()
    {
        if (!_hasConfigFile)
            return present.Options;
        var next = new ServerOptions { ConfigFile = present.Options.ConfigFile };
        return (ConfigFile.Apply(next.ConfigFile, next, []) ?? OptionRules.Check(next, [])) is { } mistake
            ? throw new BootException(mistake, $"correct {next.ConfigFile}")
            : next;
    }

    /// <summary>A new process, such as that of <c>etcd check</c>, misses a library when it loads it. This one has to look.</summary>
    private IEnumerable<HealthProblem> CheckLibraries(ServerOptions next, UnitFiles? unit)
    {
        bool needsOpenSsl =
            next.EncryptionKey.Length > 0 || next.ClientTls.Settings.CertFile.Length > 0 || next.PeerTls.Settings.CertFile.Length > 0;
        if (needsOpenSsl && _hadOpenSsl && !s_openSsl.Any(SharedLibraries.IsInstalled))
            throw new BootException($"{s_openSsl[0]} has been removed", "install OpenSSL 3 again, which is libssl3 or openssl-libs");
        if (_hadTpmLibraries && CredentialTool.FindMissingTpmLibrary() is { } library && unit?.Credentials.Any(NeedsTpm) == true)
            throw new BootException($"{library}, which systemd needs for the TPM, has been removed", CredentialTool.InstallTpmLibraries);
        string? module = next.EncryptionKey.Split(',')[0].Split('?', '&').Select(static part => part.Split('=', 2))
            .FirstOrDefault(static pair => pair is ["module-path", ['/', ..]])?[1];
        return module is null || File.Exists(Uri.UnescapeDataString(module))
            ? []
            : throw new BootException($"{module}, the library of the key's token, has been removed", "install it again");

        static bool NeedsTpm(UnitCredential credential) => credential.NeedsTpm() == true;
    }
}
