using System.Collections.Concurrent;
using Etcd.Archive;
using Etcd.Archive.Reading;
using Etcd.Archive.Stores;
using Etcd.Archive.Writing;
using Etcd.Encryption;
using Etcd.Enrollment.Authority;
using Etcd.Enrollment.Sealing;
using Etcd.Foundation.Files;
using Etcd.Foundation.Logging;
using Etcd.Hosting;
using Etcd.Hosting.Certificates;
using Etcd.Hosting.Configuration;
using Etcd.Hosting.Discovery;
using Etcd.Hosting.Health;
using Etcd.Hosting.Listening;
using Etcd.Server.Boot;
using Etcd.Server.Encrypting;
using Etcd.Server.Tokens;
using Etcd.Settings;
using static Etcd.Pki.Text.ShellWord;

namespace Etcd.App.Commands;

/// <summary>Tries the key, the archive, the files and the ports of a member, with the user and the variables of this process.</summary>
internal static class StartCheck
{
    /// <param name="report">What was found so far.</param>
    public static async Task<CheckReport> RunAsync(ServerOptions options, CheckReport report, CancellationToken cancellationToken)
    {
        var warnings = new WarningSink();
        var log = new Logger(warnings, LogLevel.Warn, TimeProvider.System);
        WarnOfPlainSecrets(options, log);
        var key = Task.Run(() => CheckKey(options, log, cancellationToken), cancellationToken);
        Task[] checks =
        [
            key,
            CheckArchiveAsync(options, cancellationToken),
            CheckFilesAsync(options, key, log),
            Task.Run(() => DiscoverySetup.CheckFiles(options), cancellationToken),
            Task.Run(() => CheckData(options), cancellationToken),
            Task.Run(() => CheckForcedStart(options, log), cancellationToken),
            Task.Run(() => CheckRenewal(options), cancellationToken),
            Task.Run(() => CheckPorts(options), cancellationToken),
        ];
        await Task.WhenAll(checks).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        cancellationToken.ThrowIfCancellationRequested();
        return report.WithWarnings(warnings.Lines).WithProblems(
            checks.Select(static check => check.Exception?.InnerException).OfType<Exception>().Select(StartFailure.Explain));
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
        $"give it an archive URL of its own; to bring that cluster back, use etcd init --from {Quote(store.Url)}");

    private static bool IsRunning(ServerOptions options) =>
        File.Exists(options.Member.DatabasePath) && RealFileSystem.Instance.FindLockHolder(options.Member.DatabasePath) is not null;

    /// <param name="key">Unlocks the sealed files.</param>
    private static async Task CheckFilesAsync(ServerOptions options, Task key, Logger log)
    {
        await key.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!key.IsCompletedSuccessfully && options.SealsKeys is not null)
            return;
        StartFiles.CheckFiles(options, peersShareFiles: false);
        TokenSetting.Check(options.AuthToken, options.KeyProtection, log);
        if (KeeperSetup.PkiOf(options, Logger.None) is { } pki)
            await AuthorityFolder.ReadAsync(pki.CaDirectory, pki.Certificates.Files);
    }

    private static void CheckData(ServerOptions options)
    {
        Preflight.CheckAccess(RealFileSystem.Instance, options.Member);
        bool usesInitialCluster = options.Given.ContainsKey(MemberSettings.InitialCluster) && options.InitialCluster.Length > 0
            && options.Given.GetValueOrDefault("proxy", "off") == "off" && !Preflight.HasBegun(RealFileSystem.Instance, options.Member);
        if (usesInitialCluster)
            Preflight.CheckInitialCluster(options.Member);
    }

    /// <summary>The flag is meant for one start of a stopped member. On a running one, it was probably forgotten.</summary>
    private static void CheckForcedStart(ServerOptions options, Logger log)
    {
        const string Effect = "force-new-cluster is set, so the next start removes all other members";
        if (!options.Member.ForceNewCluster)
            return;
        if (IsRunning(options))
            throw new BootException(Effect, "unless you want that, remove it from the settings before the member restarts");
        log.Warn(Effect);
    }

    private static void WarnOfPlainSecrets(ServerOptions options, Logger log)
    {
        foreach (string name in options.SealsKeys == true ? ServiceVariables.Secrets : [])
        {
            if (Environment.GetEnvironmentVariable(name) is [_, ..] && CredentialVariables.ReferenceOf(name) is null)
                log.Warn($"{name} is set in plain text, which sealing does not protect; see docs/secure/sealed-keys.md#the-tpm");
        }
    }

    private static void CheckRenewal(ServerOptions options)
    {
        if (KeeperSetup.PkiOf(options, Logger.None) is not { } pki)
            return;
        AccessProblem[] closed = [.. pki.Certificates.Pairs.Select(static pair => Path.GetDirectoryName(pair.CertificateFile) ?? "")
            .Prepend(pki.CaDirectory).Distinct(StringComparer.Ordinal).Select(AccessProblem.Find).OfType<AccessProblem>()];
        if (closed is not [var first, ..])
            return;
        string folders = string.Join(' ', closed.Select(static each => Quote(each.Path)));
        throw new BootException(
            $"the member could not renew its certificates: {first.Reason}",
            first.Owner.Length > 0 ? $"chown -R {first.User} {folders}" : $"add ReadWritePaths={folders} with `systemctl edit etcd`");
    }

    private static void CheckPorts(ServerOptions options)
    {
        // A member that runs has them itself.
        if (!IsRunning(options))
            ReservedListeners.Take(options).Dispose();
    }

    private static void CheckKey(ServerOptions options, Logger log, CancellationToken cancellationToken)
    {
        EncryptionSetup.AddSeal(options, log);
        using Keyring keys = EncryptionSetup.OpenKeys(options, log);
        if (options.SealsKeys is not null && KeeperSetup.PkiOf(options, Logger.None) is { } pki)
        {
            var files = new MemberKeyFiles(pki);
            string[] sealedFiles = [.. files.Unlock(cancellationToken).Select(static file => file.Path)];
            files.CheckPairs();
            if (options.SealsKeys == false && sealedFiles.FirstOrDefault(LacksRoomForACopy) is { } path)
                throw new BootException($"the next start could not unseal {path}, because its disk is full", "make room on that disk");
        }
        if (!keys.IsEmpty)
            keys.Create(TimeProvider.System.GetUtcNow(), cancellationToken);
        try
        {
            StoredKeys.Open(RealFileSystem.Instance, options.Member with { Keys = keys }, !IsRunning(options), cancellationToken);
        }
        catch (UnauthorizedAccessException)
        {
            // The check of the data directory reports that, with its fix.
        }
    }

    private static bool LacksRoomForACopy(string path) =>
        RealFileSystem.Instance.LacksRoom(new FileInfo(path).DirectoryName!, new FileInfo(path).Length, out _);

    private static async Task CheckArchiveAsync(ServerOptions options, CancellationToken cancellationToken)
    {
        if (options.ArchiveUrl.Length == 0)
            return;
        using IObjectStore store = ObjectStores.Open(options.ArchiveUrl);
        bool isNewCluster = !options.Member.JoinExisting && !Directory.Exists(options.Member.MemberDirectory);
        bool isInUse = (await TimelineReader.ListTimelinesAsync(store, cancellationToken)).Count > 0;
        if (isInUse && isNewCluster && options.InitialCluster.Split(',').Length == 1)
            throw ArchiveInUse(store);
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
