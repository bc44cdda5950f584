using System.Net.NetworkInformation;
using Etcd.Audit.Writing;
using Etcd.Encryption;
using Etcd.Enrollment;
using Etcd.Foundation.Files;
using Etcd.Foundation.Health;
using Etcd.Foundation.Logging;
using Etcd.Foundation.Platform;
using Etcd.Hosting.Auditing;
using Etcd.Hosting.Certificates;
using Etcd.Hosting.Configuration;
using Etcd.Hosting.Listening;
using Etcd.Hosting.Security;
using Etcd.Networking.Sockets;
using Etcd.Server;
using Etcd.Server.Boot;
using Etcd.Server.Peers;
using Etcd.Server.Tokens;
using Etcd.Settings;
using Etcd.Tls;

namespace Etcd.Hosting.Health;

/// <summary>The health check that reads again what a start reads. A running member has all that in memory, so it would otherwise find a
/// missing or broken file at its next start.</summary>
/// <remarks>It cannot know of changed flags or variables. The encryption key in use has a check of its own.</remarks>
/// <param name="started">Of a start that has succeeded.</param>
/// <param name="peerTls">As that start has loaded it.</param>
internal sealed class StartFiles(ServerOptions started, TlsPolicy peerTls, IMember member)
{
    private static readonly TimeSpan s_interval = TimeSpan.FromSeconds(30);

    // A pipe has no length, and cannot be read twice.
    private readonly bool _hasConfigFile = File.Exists(started.ConfigFile) && new FileInfo(started.ConfigFile).Length > 0;

    // Members may each have a CA or an allowed name of their own; then nothing is known.
    private readonly bool _acceptedItself = peerTls.CheckOwnCertificate() is null;

    // Behind a proxy, or with an advertised URL that is out of date, a certificate for another name works.
    private readonly bool _hadItsPeerName = TransportPolicies.FindWrongPeerName(started, peerTls) is null;
    private readonly (ulong, ulong)?[] _folders = FoldersOf(started);
    // The member's user cannot see the sources of all credentials.
    private readonly UnitCredential[] _credentials = [.. UnitCredential.ListOwn().Where(static each => File.Exists(each.Path))];
    private volatile HealthProblem? _problem;

    private SharedRefresh Refresh => field ??= new SharedRefresh(() => _problem = FindProblem());

    public void Declare() =>
        member.Health.Add("start-files", HealthRisk.Restart, () => _problem is { } problem ? [problem] : [], Refresh.RunAsync);

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        using var timer = new PeriodicTimer(s_interval);
        while (await timer.WaitForNextTickAsync(cancellationToken))
            await Refresh.RunAsync().WaitAsync(cancellationToken);
    }

    private HealthProblem? FindProblem()
    {
        try
        {
            ServerOptions next = ReadSettings();
            Preflight.CheckAccess(RealFileSystem.Instance, next.Member);
            if (!File.Exists(next.Member.DatabasePath) || !Preflight.HasBegun(RealFileSystem.Instance, next.Member)
                || !FoldersOf(next).SequenceEqual(_folders))
            {
                return new(HealthLevel.Error, "could not start again on its data: the files are gone from its data directory")
                {
                    Cause = $"{next.Member.DatabasePath} or the log in {next.Member.LogDirectory} is missing, or is not the one in use",
                    Fix = "do not stop it; save a snapshot from it. Then undo the move or the mount. A copy lacks the later writes, so "
                        + "otherwise replace the member, or restore a lone one from that snapshot",
                };
            }
            CheckAddresses(next);
            CheckChangedKey(next);
            if (next.SealsKeys is not null)
                next.KeyProtection = next.KeyProtection with { Seal = started.KeyProtection.Seal };
            bool hasPeers = member.Cluster.Current.Members.Count > 1;
            string? wrongPeerName = CheckFiles(next, peersShareFiles: _acceptedItself && hasPeers);
            CheckTokenKeys(next);
            CheckCredentials();
            if (!hasPeers)
                return null;
            if (next.Member.ForceNewCluster)
                return DescribeForcedStart();
            return _hadItsPeerName && wrongPeerName is not null ? DescribeWrongPeerName(next, wrongPeerName) : null;
        }
        catch (TlsConfigException trust)
        {
            return new(HealthLevel.Error, "would reject every caller after its next start: a CA file or revocation list is invalid")
            {
                Cause = trust.Message,
                Fix = trust.Cure,
            };
        }
        catch (Exception problem) when (problem is not OutOfMemoryException)
        {
            BootException failure = StartFailure.Explain(problem);
            return new(HealthLevel.Error, "could not start again: something that its settings name is missing or invalid")
            {
                Cause = failure.Message,
                Fix = failure.Cure,
            };
        }
    }

    /// <summary>A member goes on writing to files that were deleted, or that a mount hides.</summary>
    private static (ulong, ulong)?[] FoldersOf(ServerOptions options) =>
        [FileStatus.IdentityOf(options.Member.SnapDirectory), FileStatus.IdentityOf(options.Member.LogDirectory)];

    /// <summary>The other members keep their open connections, so they would notice only after a restart.</summary>
    private static HealthProblem DescribeWrongPeerName(ServerOptions next, string cause) =>
        new(HealthLevel.Error, "could not be reached after its next start: its peer certificate does not cover its peer URL")
        {
            Cause = cause,
            Fix = $"replace {next.PeerTls.CertFile} and its key with a pair for {next.InitialAdvertisePeerUrls[0].DnsSafeHost}",
        };

    private HealthProblem DescribeForcedStart() => _hasConfigFile
        ? new(HealthLevel.Error, "would remove all other members at its next start")
        {
            Cause = $"{started.ConfigFile} has force-new-cluster: true",
            Fix = "delete that line",
        }
        : new(HealthLevel.Unknown, "would remove all other members at its next start, unless its flags have been changed")
        {
            Cause = "it was started with --force-new-cluster or ETCD_FORCE_NEW_CLUSTER",
            Fix = "remove that from its unit file or environment, then restart it",
        };

    private ServerOptions ReadSettings()
    {
        if (!_hasConfigFile)
            return started;
        var next = new ServerOptions { ConfigFile = started.ConfigFile };
        return (ConfigFile.Apply(next.ConfigFile, next, []) ?? OptionRules.Check(next, [])) is { } mistake
            ? throw new BootException(mistake, $"correct {next.ConfigFile}")
            : next;
    }

    private static Uri[] TcpListenUrls(ServerOptions options) =>
    [
        .. options.ListenPeerUrls.Concat(options.ListenClientUrls).Concat(options.ListenClientHttpUrls).Concat(options.ListenMetricsUrls)
            .Where(static url => !ListenAddress.IsUnix(url)),
    ];

    private void CheckAddresses(ServerOptions next)
    {
        Uri[] urls = TcpListenUrls(next), inUse = TcpListenUrls(started);
        if (urls.FirstOrDefault(IsElsewhere) is { } url)
            throw new BootException($"{url.Host} is not an address of this machine", "give the machine that address, or correct the URLs");
        if (urls.FirstOrDefault(added => !inUse.Any(own => own.Port == added.Port) && IsTaken(added)) is { } taken)
            throw new BootException($"another process listens on {ListenAddress.Print(taken)}", "stop that process, or correct the URLs");

        static bool IsTaken(Uri url) => ListenAddress.AddressOf(url) is { } address
            && IPGlobalProperties.GetIPGlobalProperties().GetActiveTcpListeners().Any(other => other.Port == url.Port
                && (other.Address.Equals(address) || HostAddresses.IsWildcard(address) || HostAddresses.IsWildcard(other.Address)));

        // A wildcard of IPv6 also works without it, and a link-local address needs its interface.
        static bool IsElsewhere(Uri url) =>
            ListenAddress.AddressOf(url) is { IsIPv6LinkLocal: false, IsIPv4MappedToIPv6: false } address
            && !HostAddresses.IsWildcard(address) && !PeerSource.IsLocal(address);
    }

    /// <summary>Throws what a start would.</summary>
    /// <returns>Why the peer certificate covers no peer URL, which a start accepts; otherwise null.</returns>
    public static string? CheckFiles(ServerOptions next, bool peersShareFiles)
    {
        if (next.CaDir.Length > 0)
            MemberPki.CheckFolder(RealFileSystem.Instance, KeeperSetup.FolderOf(next));
        string? wrongPeerName = TransportPolicies.Verify(next, peersShareFiles);
        LogSetup.CheckFolders(next);
        if (next.LimitsFile.Length > 0)
            _ = new LimitsFile(next.LimitsFile, Logger.None);
        if (next.Member.Audit.Path.Length > 0)
        {
            AuditLog.CheckFiles(RealFileSystem.Instance, next.Member.Audit, next.Member.AuditDirectory);
            if (next.AuditPolicyFile.Length > 0)
                PolicyFile.Read(next.AuditPolicyFile);
        }
        return wrongPeerName;
    }

    private static IEnumerable<string> TokenKeysOf(ServerOptions next) =>
        MemberFiles.PathsIn(next.AuthToken, "priv-key=").Concat(MemberFiles.PathsIn(next.AuthToken, "pub-key="));

    private static void CheckTokenKeys(ServerOptions next)
    {
        // A pipe cannot be read twice.
        if (!TokenKeysOf(next).Any(static path => FileStatus.IsStreamAt(path)))
            TokenSetting.Check(next.AuthToken, next.KeyProtection, Logger.None);
    }

    /// <summary>Only root can decrypt them, which <c>etcd check</c> does.</summary>
    private void CheckCredentials()
    {
        if (UnitCredential.ListOwn().Intersect(_credentials).FirstOrDefault(static each => !File.Exists(each.Path)) is { } lost)
            throw new BootException($"{lost.Path}, a credential of its unit, is missing", "put it back, and run etcd check as root");
    }

    /// <summary>To change the key, an operator edits this setting and restarts the member.</summary>
    private void CheckChangedKey(ServerOptions next)
    {
        if ((next.EncryptionKey, next.EncryptionRecoveryKey) == (started.EncryptionKey, started.EncryptionRecoveryKey))
            return;
        using Keyring keys = EncryptionSetup.OpenKeys(next, Logger.None);
        if (member.Encryption is { } present)
            keys.Check(present.Key, "this member's data", CancellationToken.None);
    }
}
