using System.Globalization;
using System.Security.Cryptography.X509Certificates;
using Etcd.Certificates.Errors;
using Etcd.Cryptography;
using Etcd.Enrollment.Access;
using Etcd.Enrollment.Authority;
using Etcd.Foundation;
using Etcd.Foundation.Logging;
using Etcd.Foundation.Remedies;
using Etcd.Foundation.Threading;
using Etcd.Pki.Cluster;
using Etcd.Pki.Managed;
using Etcd.Server.Workers;

namespace Etcd.Enrollment.Renewing;

/// <summary>Keeps a running member's certificates and bundles in line with its CAs and the clock. It needs no other member.</summary>
/// <remarks>Thread-safe. Every check starts from the files, so a crash loses nothing, and an operator's fix counts.</remarks>
/// <param name="folder">Of <c>--ca-dir</c>.</param>
public sealed class CertificateKeeper(string folder, MemberCertificates files, TimeSpan lifetime, TimeProvider clock, Logger log)
{
    private static readonly TimeSpan s_longestInterval = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan s_caWarning = TimeSpan.FromDays(365);

    private readonly Lock _lock = new();
    private volatile ClusterAuthority? _authority;
    private volatile Problem? _failure;
    private volatile OwnKeys? _keys;
    private ulong _memberId;
    private long _renewals;

    /// <summary>As of the last check; null if the CAs have never been readable.</summary>
    public ClusterAuthority? Authority => _authority;

    /// <summary>Why the last check failed, with the fix; null if it did not.</summary>
    public Problem? Failure => _failure;

    /// <inheritdoc cref="MemberPki.TlsMaxVersion"/>
    internal string TlsMaxVersion { get; init; } = "";

    /// <summary>Null until this member's certificates have been read.</summary>
    internal OwnKeys? Keys => _keys;

    /// <summary>Certificates issued for this member since its start.</summary>
    public long Renewals => Interlocked.Read(ref _renewals);

    /// <summary>Between two checks: a fifth of a certificate's life leaves time for a dozen attempts.</summary>
    public TimeSpan Interval => lifetime / 60 < s_longestInterval ? lifetime / 60 : s_longestInterval;

    /// <summary>When the CAs expire; null until a year before, and while they are being replaced.</summary>
    public string? CaExpiry
    {
        get
        {
            if (_authority is not { Next: null } authority)
                return null;
            using X509Certificate2 client = authority.Current.Client.ReadCertificate(), peer = authority.Current.Peer.ReadCertificate();
            return DayIfNear(client.End() < peer.End() ? client.End() : peer.End());
        }
    }

    /// <summary>The same for the first of the earlier CAs that the server certificates are still good for.</summary>
    public string? BridgeExpiry => _authority is { } authority ? DayIfNear(authority.Bridge.End) : null;

    /// <summary>When the company's chain expires; null until a third of its life, or a year, is left.</summary>
    public string? CompanyExpiry =>
        _authority?.SignerOf(EtcdRole.Server).Company is { } company && clock.GetUtcNow() >= company.RenewalDue
            ? DayIfNear(company.End)
            : null;

    internal bool HasCompanyExpired => _authority?.SignerOf(EtcdRole.Server).Company?.End < clock.GetUtcNow();

    internal ManagedFiles Files => files.Files;

    internal IEnumerable<string> ServerHosts => files.Server.ChosenHosts;

    /// <summary>Those of <see cref="ServerHosts"/> that the company's name constraints forbid, as of the last check.</summary>
    internal string[] ForbiddenHosts { get; private set; } = [];

    /// <summary>A path in the folder of the peer certificate, to which the member can write.</summary>
    internal string PathBesideCertificates(string name) =>
        Path.Combine(Path.GetDirectoryName(Path.GetFullPath(files.Peer.CertificateFile))!, name);

    /// <summary>Checks at once, and at every <see cref="Interval"/>. To be called before the member starts: a start may wait for longer
    /// than a certificate is valid, and needs one to be repaired.</summary>
    public void Start(Lifetime owner, Jobs jobs)
    {
        Check();
        jobs.Every(owner, Interval, "certificate renewal", _ => CheckAsync());
    }

    /// <summary>Puts the member's id into its certificates from now on.</summary>
    public void Check(ulong memberId)
    {
        lock (_lock)
        {
            _memberId = memberId;
            Check();
        }
    }

    /// <summary>Writes what is due. A failure is kept in <see cref="Failure"/>, and logged when it is new.</summary>
    public void Check() => Change(static _ => null);

    /// <summary>Stores other CAs, or another step of their rotation, and brings the files in line.</summary>
    /// <param name="change">Gets what is stored; returns null to keep it.</param>
    /// <returns>What is stored afterwards, and <see cref="Failure"/> at that moment.</returns>
    internal (ClusterAuthority? Authority, string? Failure) Change(Func<ClusterAuthority, ClusterAuthority?> change)
    {
        lock (_lock)
        {
            Problem? failure = null;
            try
            {
                ClusterAuthority stored = _authority = ReadOwn();
                if (change(stored) is { } changed)
                    Store(changed);
                else
                    AuthorityFolder.FinishWrite(folder, stored, files.Files);
                ForbiddenHosts = _authority.FindForbidden(EtcdRole.Server, ServerHosts, clock.GetUtcNow());
                // An operator may take root's key off this machine.
                bool hasRoot = files.OperatorFolder is not null && files.Files.Exists(files.Pairs[^1].KeyFile);
                (hasRoot ? files : files with { OperatorFolder = null })
                    .Ensure(new CertificateIssuer(_authority, lifetime, clock), _memberId, Written);
            }
            catch (PkiException error)
            {
                failure = new Problem(
                    error.Message, error.FixOr("make room on that disk, and let the server's user write to that folder"));
            }
            if (failure is not null && _failure is null)
                log.Error("cannot renew certificates", ("error", failure.ToString()));
            else if (failure is null && _failure is not null)
                log.Info("certificates can be renewed again");
            _failure = failure;
            _keys = OwnKeys.Of(files, _memberId) ?? _keys;
            return (_authority, failure?.ToString());
        }
    }

    /// <summary><see cref="Change"/> for requests, which may run on a thread that must not block.</summary>
    internal async Task<(ClusterAuthority? Authority, string? Failure)> ChangeAsync(Func<ClusterAuthority, ClusterAuthority?> change)
    {
        await ThreadRules.MoveToPool();
        return Change(change);
    }

    internal Task CheckAsync() => ChangeAsync(static _ => null);

    /// <exception cref="PkiException">The CAs cannot be read.</exception>
    internal async Task<CertificateIssuer> NewIssuerAsync()
    {
        await ThreadRules.MoveToPool();
        lock (_lock)
            return new CertificateIssuer(ReadOwn(), lifetime, clock);
    }

    private string? DayIfNear(DateTimeOffset end) =>
        end - clock.GetUtcNow() > s_caWarning ? null : end.ToString("yyyy-MM-dd", CultureInfo.InvariantCulture);

    private void Store(ClusterAuthority changed)
    {
        AuthorityFolder.Write(folder, changed, files.Files);
        _authority = changed;
        log.Info(
            changed.Next is null ? "dropped the old CAs" : "took a step in the rotation of the CAs",
            ("generation", changed.Trusted[^1].Generation), ("step", (int)changed.Step), ("earlier-cas", changed.Bridge.Count));
    }

    /// <summary>The CAs of another cluster would replace every file of this member, and cut it off.</summary>
    private ClusterAuthority ReadOwn()
    {
        ClusterAuthority authority = AuthorityFolder.Read(folder, files.Files);
        if (authority == _authority || !files.Files.Exists(files.PeerTrustFile))
            return authority;
        byte[][] trusted = [.. PemItem.ReadAll(files.Files.ReadText(files.PeerTrustFile)).Select(static block => block.Bytes)];
        return trusted.Length == 0 || authority.Trusted.Any(set => trusted.Any(set.Peer.Is))
            ? authority
            : throw new PkiException(
                $"{files.PeerTrustFile} has none of the CAs in {folder}, which may be those of another cluster",
                ShellLine.Of($"correct --ca-dir, or if that folder is right: rm {files.PeerTrustFile:path}"));
    }

    private void Written(string file, string reason)
    {
        bool isCertificate = files.Pairs.Any(pair => pair.CertificateFile == file);
        if (isCertificate)
            Interlocked.Increment(ref _renewals);
        log.Info(isCertificate ? "renewed certificate" : "wrote CA bundle", ("file", file), ("reason", reason));
    }
}
