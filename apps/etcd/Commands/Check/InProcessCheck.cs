using System.Collections.Concurrent;
using Etcd.Archive;
using Etcd.Archive.Reading;
using Etcd.Archive.Stores;
using Etcd.Encryption;
using Etcd.Enrollment.Authority;
using Etcd.Foundation;
using Etcd.Foundation.Files;
using Etcd.Foundation.Health;
using Etcd.Foundation.Logging;
using Etcd.Foundation.Remedies;
using Etcd.Hosting;
using Etcd.Hosting.Certificates;
using Etcd.Hosting.Configuration;
using Etcd.Hosting.Restarting;
using Etcd.Server.Boot;
using Etcd.Settings;

namespace Etcd.App.Commands.Check;

/// <summary>Judges a member's next start and tries its archive, with the user and the variables of this process.</summary>
internal static class InProcessCheck
{
    /// <summary>If it is set, a trial also checks that the keys open all that a restore from the archive may need.</summary>
    public const string ArchiveKeysVariable = "CHECK_ETCD_ARCHIVE_KEYS";

    /// <param name="report">What was found so far.</param>
    public static async Task<CheckReport> RunAsync(ServerOptions options, CheckReport report, CancellationToken cancellationToken)
    {
        var warnings = new WarningSink();
        var log = new Logger(warnings, LogLevel.Warn, TimeProvider.System);
        WarnOfPlainSecrets(options, log);
        Task archive = CheckArchiveAsync(options, cancellationToken);
        var start = new NextStart(options, present: null, log, cancellationToken);
        List<StartFinding> findings = await Task.Run(start.Judge, cancellationToken);
        bool hasKey = !findings.Exists(static finding => finding.Need is "key" or "files" && finding.Problem.Level == Severity.Error);
        findings.AddRange(StartFinding.Collect((CheckReport.Renewal, () => CheckRenewal(options, hasKey))));
        await archive.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        cancellationToken.ThrowIfCancellationRequested();
        if (archive.Exception?.InnerException is { } failure)
            findings.Add(StartFinding.Of(CheckReport.Archive, failure));
        else if (hasKey && options.ArchiveUrl.Length > 0 && Environment.GetEnvironmentVariable(ArchiveKeysVariable) is not null)
            report = report.WithProblems(CheckReport.Archive, await FindMissingKeyAsync(options, cancellationToken));
        return report.WithWarnings(warnings.Lines).WithFindings(findings);
    }

    /// <summary>The check of a new cluster's archive that is possible before its files are written.</summary>
    /// <exception cref="BootException">It holds another cluster's history.</exception>
    public static async Task RejectUsedArchiveAsync(string url, CancellationToken cancellationToken)
    {
        try
        {
            using IObjectStore store = ObjectStores.Open(url);
            if ((await TimelineReader.ListTimelinesAsync(store, cancellationToken)).Count > 0)
                throw ArchiveInUse(store);
        }
        catch (ArchiveException)
        {
            // The service may have credentials that this process lacks. The full check, which runs as the service, reports a failure.
        }
    }

    private static BootException ArchiveInUse(IObjectStore store) => new(
        $"{store.Url} holds the history of another cluster, so this new one would not be backed up",
        ShellLine.Of($"give it an archive URL of its own; to bring that cluster back, use etcd init --from {store.Url}"));

    private static void WarnOfPlainSecrets(ServerOptions options, Logger log)
    {
        foreach (string name in options.SealsKeys == true ? ServiceVariables.Secrets : [])
        {
            if (Environment.GetEnvironmentVariable(name) is [_, ..] && CredentialVariables.ReferenceOf(name) is null)
                log.Warn($"{name} is set in plain text, which sealing does not protect; bind a new one with: "
                    + ShellLine.Of($"etcd secret set {name} -"));
        }
    }

    private static IEnumerable<HealthProblem> CheckRenewal(ServerOptions options, bool hasKey)
    {
        if (KeeperSetup.PkiOf(options, Logger.None) is not { } pki)
            return [];
        // Without the key, which the start's verdict reports, a sealed CA cannot be read.
        if (hasKey)
            AuthorityFolder.Read(pki.CaDirectory, pki.Certificates.Files);
        AccessProblem[] closed = [.. pki.Certificates.Pairs.Select(static pair => Path.GetDirectoryName(pair.CertificateFile) ?? "")
            .Prepend(pki.CaDirectory).Distinct(StringComparer.Ordinal).Select(AccessProblem.Find).OfType<AccessProblem>()];
        if (closed is not [var first, ..])
            return [];
        string folders = ShellLine.Of($"{closed.Select(static each => each.Path):path}");
        throw new BootException(
            $"the member could not renew its certificates: {first.Reason}",
            first.Owner.Length > 0 ? ShellLine.Of($"chown -R {first.User} {folders:ready}")
                : Deployment.Current.Render(MachineAction.AllowWriting, folders).Text);
    }

    private static async Task CheckArchiveAsync(ServerOptions options, CancellationToken cancellationToken)
    {
        if (options.ArchiveUrl.Length == 0)
            return;
        using IObjectStore store = ObjectStores.Open(options.ArchiveUrl);
        bool isNewCluster = !options.Member.JoinExisting && !Directory.Exists(options.Member.MemberDirectory);
        IReadOnlyList<int> timelines = await TimelineReader.ListTimelinesAsync(store, cancellationToken);
        if (timelines.Count > 0 && isNewCluster && options.Member.InitialCluster.Split(',').Length == 1)
            throw ArchiveInUse(store);
        await ArchiveTrial.RunAsync(store, timelines, cancellationToken);
    }

    private static async Task<BootException[]> FindMissingKeyAsync(ServerOptions options, CancellationToken cancellationToken)
    {
        try
        {
            using IObjectStore store = ObjectStores.Open(options.ArchiveUrl);
            using Keyring keys = EncryptionSetup.OpenKeys(options, Logger.None);
            return await Timeline.ReadAllAsync(store, cancellationToken) is [.., var newest]
                && await new ArchiveKeyCheck(store, keys).RunAsync(newest, cancellationToken) is { } missing
                    ? [new($"the archive still needs another key: {missing.Message}", "wait until --archive-retention has passed")]
                    : [];
        }
        catch (ArchiveException failure)
        {
            return [new(failure.Message, failure.Fix)];
        }
    }

    /// <summary>Collects the warnings that the member would log at its start.</summary>
    private sealed class WarningSink : ILogSink
    {
        public ConcurrentQueue<string> Lines { get; } = [];

        public void Write(LogLevel level, DateTimeOffset time, string caller, string message, ReadOnlySpan<LogField> fields)
        {
            IEnumerable<object?> values =
                fields.ToArray().Select(static one => one.Value is string[] all ? string.Join(", ", all) : one.Value);
            if (level == LogLevel.Warn)
                Lines.Enqueue(string.Join(": ", values.Prepend(message)));
        }
    }
}
