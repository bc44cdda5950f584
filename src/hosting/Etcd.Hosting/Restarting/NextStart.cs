using System.Globalization;
using System.Net.NetworkInformation;
using Etcd.Audit.Writing;
using Etcd.Encryption;
using Etcd.Encryption.Sources;
using Etcd.Enrollment;
using Etcd.Enrollment.Joining;
using Etcd.Enrollment.Sealing;
using Etcd.Foundation.Files;
using Etcd.Foundation.Health;
using Etcd.Foundation.Logging;
using Etcd.Foundation.Platform;
using Etcd.Hosting.Auditing;
using Etcd.Hosting.Certificates;
using Etcd.Hosting.Configuration;
using Etcd.Hosting.Discovery;
using Etcd.Hosting.Health;
using Etcd.Hosting.Listening;
using Etcd.Hosting.Security;
using Etcd.Networking.Sockets;
using Etcd.Pki.Managed;
using Etcd.Server.Boot;
using Etcd.Server.Encrypting;
using Etcd.Server.Peers;
using Etcd.Server.Tokens;
using Etcd.Settings;
using Etcd.Wal;

namespace Etcd.Hosting.Restarting;

/// <summary>Judges whether a member would start with these settings, with the user and the variables of this process. <c>etcd check</c>
/// and the running member both ask it, so they cannot disagree (docs/internals/next-start.md). It changes nothing, and may block.</summary>
/// <param name="present">Null unless this process is the running member.</param>
/// <param name="log">Gets the warnings that the start would log.</param>
internal sealed class NextStart(ServerOptions next, PresentStart? present, Logger log, CancellationToken cancellationToken)
{
    /// <summary>The variable in which root names the running member's ports to a trial, whose sandbox may hide that process.</summary>
    public const string PortsVariable = "CHECK_ETCD_RUNNING_PORTS";

    /// <summary>The ports of a running member that is another process; null if there is none.</summary>
    private readonly int[]? _otherPorts = present is not null ? null
        : Environment.GetEnvironmentVariable(PortsVariable) is { } given
            ? [.. given.Split(',', StringSplitOptions.RemoveEmptyEntries)
                .Select(static port => int.Parse(port, CultureInfo.InvariantCulture))]
        : RealFileSystem.Instance.FindLockHolder(next.Member.DatabasePath) is { } id ? new RunningProcess(id).ReadListeningPorts()
        : null;

    private bool _hasKey;

    private bool IsRunning => present is not null || _otherPorts is not null;

    public List<StartFinding> Judge() => StartFinding.Collect(
        ("data", CheckData), ("addresses", CheckAddresses), ("key", CheckKey), ("files", CheckFiles), ("members", CheckForcedStart));

    private static Uri[] TcpListenUrls(ServerOptions options) =>
    [
        .. options.ListenPeerUrls.Concat(options.ListenClientUrls).Concat(options.ListenClientHttpUrls).Concat(options.ListenMetricsUrls)
            .Where(static url => !ListenAddress.IsUnix(url)),
    ];

    private static bool LacksRoomForACopy(string path) =>
        RealFileSystem.Instance.LacksRoom(new FileInfo(path).DirectoryName!, new FileInfo(path).Length, out _);

    private IEnumerable<HealthProblem> CheckData()
    {
        Preflight.CheckAccess(RealFileSystem.Instance, next.Member);
        bool hasBegun = Preflight.HasBegun(RealFileSystem.Instance, next.Member);
        if (IsRunning && !(hasBegun && File.Exists(next.Member.DatabasePath) && present?.UsesFoldersOf(next) != false))
        {
            yield return new(Severity.Error, "could not start again on its data: the files are gone from its data directory")
            {
                Cause = $"{next.Member.DatabasePath} or the log in {next.Member.LogDirectory} is missing, or is not the one in use",
                Fix = "do not stop it; save a snapshot from it. Then undo the move, the mount or the change of its settings. A copy lacks "
                    + "the later writes, so otherwise replace the member, or restore a lone one from that snapshot",
            };
        }
        else if (!hasBegun && FindFormerMember() is { } record)
        {
            bool rejoins = record.Peers.Count > 0 && next.Member.RepairsItself;
            yield return new(rejoins ? Severity.Warning : Severity.Error, "has lost its data")
            {
                Cause = $"this member has run, and {next.Member.LogDirectory} has no log{(rejoins ? ", so it will rejoin" : "")}",
                Fix = "correct its data directory, or put the data back; a lone member is restored with `etcdutl restore`",
            };
        }
        else if (!hasBegun && next.Given.ContainsKey(MemberSettings.InitialCluster) && next.Member.InitialCluster.Length > 0
            && next.Given.GetValueOrDefault("proxy", "off") == "off")
        {
            Preflight.CheckInitialCluster(next.Member);
        }
    }

    /// <returns>The record of a managed member that has served, unless a restore has given it a database to begin with.</returns>
    private MemberRecord? FindFormerMember() =>
        next.CaDir.Length > 0 && !next.Pod.IsOn && !File.Exists(next.Member.DatabasePath)
        && MemberRecord.Read(MemberRecord.PathBeside(next.PeerTls.Settings.CertFile), ManagedFiles.Real)
            is { Stage: MemberStage.Running } record
            ? record
            : null;

    private IEnumerable<HealthProblem> CheckAddresses()
    {
        if (!IsRunning)
        {
            RejectOtherServer();
            ReservedListeners.Take(next).Dispose();
            return [];
        }
        Uri[] urls = TcpListenUrls(next);
        int[] own = _otherPorts ?? [.. TcpListenUrls(present!.Options).Select(static url => url.Port)];
        if (urls.FirstOrDefault(IsElsewhere) is { } url)
            throw new BootException($"{url.Host} is not an address of this machine", "give the machine that address, or correct the URLs");
        if (urls.FirstOrDefault(added => !own.Contains(added.Port) && IsTaken(added)) is { } taken)
            throw new BootException($"another process listens on {ListenAddress.Print(taken)}", "stop that process, or correct the URLs");
        ReservedListeners.RejectOverlaps(next);
        // A new port may need a right that the member lacks.
        ReservedListeners.Take(next.SocketReusePort, ("its flag", [.. urls.Where(added => !own.Contains(added.Port))])).Dispose();
        return [];

        static bool IsTaken(Uri url) => ListenAddress.AddressOf(url) is { } address
            && IPGlobalProperties.GetIPGlobalProperties().GetActiveTcpListeners().Any(other => other.Port == url.Port
                && (other.Address.Equals(address) || HostAddresses.IsWildcard(address) || HostAddresses.IsWildcard(other.Address)));

        // A wildcard of IPv6 also works without it, and a link-local address needs its interface.
        static bool IsElsewhere(Uri url) =>
            ListenAddress.AddressOf(url) is { IsIPv6LinkLocal: false, IsIPv4MappedToIPv6: false } address
            && !HostAddresses.IsWildcard(address) && !PeerSource.IsLocal(address);
    }

    /// <summary>A member whose files were deleted or moved still serves, and its memory may be the only copy of its data.</summary>
    private void RejectOtherServer()
    {
        int[] ports = [.. next.ListenPeerUrls.Where(static url => !ListenAddress.IsUnix(url)).Select(static url => url.Port)];
        try
        {
            ReservedListeners.TakeForPeers(next).Dispose();
        }
        catch (BootException taken) when (MemberProcess.FindListener(ports) is { } server)
        {
            throw new BootException(
                $"{taken.Message}; an etcd listens there (process {server.Id}), which does not use {next.Member.DatabasePath}",
                "if that is this member, do not stop it: save a snapshot from it, and put its data or its settings back. Otherwise stop "
                    + "it, or choose another address with --listen-peer-urls");
        }
    }

    private IEnumerable<HealthProblem> CheckKey()
    {
        if (present is null)
            TryKey();
        else
            TryChangedKey(present);
        _hasKey = true;
        return [];
    }

    private void TryKey()
    {
        EncryptionSetup.AddSeal(next, log);
        using Keyring keys = EncryptionSetup.OpenKeys(next, log);
        if (next.SealsKeys is not null && KeeperSetup.PkiOf(next, Logger.None) is { } pki)
        {
            var files = new MemberKeyFiles(pki);
            string[] sealedFiles = [.. files.Unlock(cancellationToken).Select(static file => file.Path)];
            files.CheckPairs();
            if (next.SealsKeys == false && sealedFiles.FirstOrDefault(LacksRoomForACopy) is { } path)
                throw new BootException($"the next start could not unseal {path}, because its disk is full", "make room on that disk");
        }
        DataKey? stored = OpenStoredKeys(keys);
        // A lone source must also encrypt, although a start may not ask it to.
        if (!keys.IsEmpty)
            keys.KeepOrCreate(keys.HasSeveralSources ? stored : null, TimeProvider.System.GetUtcNow(), cancellationToken);
        Expiries.Warn(next, keys, log, cancellationToken);
    }

    /// <returns>The data key that the member has written with.</returns>
    private DataKey? OpenStoredKeys(Keyring keys)
    {
        DataKey? stored = null;
        try
        {
            stored = StoredKeys.Open(RealFileSystem.Instance, next.Member with { Keys = keys }, !IsRunning, cancellationToken);
            OpenEarlierSegments(keys);
        }
        catch (Exception other) when (other is UnauthorizedAccessException or FileNotFoundException)
        {
            // The check of the data directory reports the first, with its fix. A running member deletes old segments.
        }
        return stored;
    }

    /// <summary>Until a change of key has finished, the log begins with segments of the former key, which a start replays.</summary>
    private void OpenEarlierSegments(Keyring keys)
    {
        RealFileSystem files = RealFileSystem.Instance;
        if (keys.IsEmpty || !Preflight.HasBegun(files, next.Member))
            return;
        foreach (string segment in WalReader.Segments(files, next.Member.LogDirectory))
        {
            if (WalReader.ReadKeyHeader(files, segment) is { } header)
                keys.Open(header, segment, cancellationToken);
        }
    }

    /// <summary>The key in use has a health check of its own, which shares its calls to Vault with the member's other work.</summary>
    private void TryChangedKey(PresentStart started)
    {
        if ((next.EncryptionKey, next.EncryptionRecoveryKey) != (started.Options.EncryptionKey, started.Options.EncryptionRecoveryKey))
        {
            using Keyring keys = EncryptionSetup.OpenKeys(next, log);
            if (started.Member.Encryption is { } encryption)
                keys.Check(encryption.Key, "this member's data", cancellationToken);
            if (started.Member.Encryption is { OldKeyFiles: [var file, ..] }
                && KeySources.Split(started.Options.EncryptionKey).Except(KeySources.Split(next.EncryptionKey)).Any())
            {
                throw new BootException(
                    $"{file} has an earlier data key, which may need the key that was removed from the settings",
                    "wait until `etcdctl encryption status` says done, or put that key back");
            }
        }
        if (next.SealsKeys is not null)
            next.KeyProtection = next.KeyProtection with { Seal = started.Options.KeyProtection.Seal };
    }

    private IEnumerable<HealthProblem> CheckFiles()
    {
        if (!_hasKey && next.SealsKeys is not null)
            yield break;
        if (next.CaDir.Length > 0)
            MemberPki.CheckFolder(RealFileSystem.Instance, KeeperSetup.FolderOf(next));
        string? wrongPeerName = TransportPolicies.Verify(next, peersShareFiles: present is { AcceptedItself: true, HasPeers: true });
        foreach (HealthProblem doubt in present is null ? TransportPolicies.FindDoubts(next) : [])
            yield return doubt;
        LogSetup.CheckFolders(next);
        if (next.LimitsFile.Length > 0)
            _ = new LimitsFile(next.LimitsFile, Logger.None);
        if (next.Member.Audit.Path.Length > 0)
        {
            AuditLog.CheckFiles(RealFileSystem.Instance, next.Member.Audit, next.Member.AuditDirectory);
            if (next.AuditPolicyFile.Length > 0)
                PolicyFile.Read(next.AuditPolicyFile);
        }
        // The running member has read a pipe, and cannot read it again.
        if (present is null || !MemberFiles.TokenKeys(next).Any(FileStatus.IsStreamAt))
            TokenSetting.Check(next.Member.AuthToken, next.KeyProtection, log);
        DiscoverySetup.CheckFiles(next);
        // The other members keep their open connections, so they would notice only after a restart. Only the member knows for sure.
        bool hasPeers =
            present is null ? IsRunning || TransportPolicies.NamesPeers(next) : present is { HadItsPeerName: true, HasPeers: true };
        if (wrongPeerName is not null && hasPeers)
        {
            yield return new(
                present is null ? Severity.Warning : Severity.Error,
                "could not be reached after its next start: its peer certificate does not cover its peer URL")
            {
                Cause = wrongPeerName,
                Fix = $"replace {next.PeerTls.Settings.CertFile} and its key "
                    + $"with a pair for {next.InitialAdvertisePeerUrls[0].DnsSafeHost}",
            };
        }
    }

    /// <summary>The flag is meant for one start of a stopped member. On a running one, it was probably forgotten.</summary>
    private IEnumerable<HealthProblem> CheckForcedStart()
    {
        if (!next.Member.ForceNewCluster || present is { HasPeers: false })
            yield break;
        yield return ReferenceEquals(next, present?.Options)
            ? new(Severity.Unknown, "would remove all other members at its next start, unless its flags have been changed")
            {
                Cause = "it was started with --force-new-cluster or ETCD_FORCE_NEW_CLUSTER",
                Fix = "remove that from its unit file or environment, then restart it",
            }
            : new(IsRunning ? Severity.Error : Severity.Warning, "would remove all other members at its next start")
            {
                Cause = "force-new-cluster is set, so the next start removes all other members",
                Fix = "unless you want that, remove it from the settings before the member starts",
            };
    }
}
