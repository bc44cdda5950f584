using System.Net;
using System.Security.Cryptography.X509Certificates;
using Etcd.Enrollment.Authority;
using Etcd.Enrollment.Clients;
using Etcd.Enrollment.Renewing;
using Etcd.Enrollment.Rotating;
using Etcd.Foundation.Logging;
using Etcd.Foundation.Metrics;
using Etcd.Peer;
using Etcd.Protocol.Certificates;
using Etcd.Server;
using Etcd.Tls;

namespace Etcd.Hosting.Certificates;

/// <summary>Connects what Etcd.Enrollment does for a member with <c>--ca-dir</c> to its ports, clock, log and metrics.</summary>
internal sealed class ManagedCertificates : ICallerRegistry, IManagedPeers, IAsyncDisposable
{
    private static readonly TimeSpan s_repeat = TimeSpan.FromDays(1);

    private readonly CertificateKeeper _keeper;
    private readonly VisitLog _visits;
    private readonly Revocation _revocation;
    private readonly AuthorityExchange _exchange;
    private readonly TimeProvider _clock;
    private readonly Logger _log;
    private readonly PeriodicTimer _timer;
    private readonly Task _checks;

    public ManagedCertificates(CertificateKeeper keeper, IMember member, PostOffer post, TimeProvider clock, Logger log)
    {
        (_keeper, _clock, _log) = (keeper, clock, log.For("pki"));
        keeper.Check(member.MemberId);
        _visits = new VisitLog(clock);
        _revocation = new Revocation(member, keeper, clock, _log);
        _exchange = new AuthorityExchange(member, keeper, _visits, _revocation, post, clock);
        Services = new CertificateServices(new ClientIssuer(member, keeper, _visits), new Rotation(member, keeper, _exchange, clock));
        _timer = new PeriodicTimer(keeper.Interval, clock);
        _checks = CheckAsync();
    }

    public CertificateServices Services { get; }

    private IReadOnlyList<OverdueClient> OverdueClients => _visits.Overdue(_revocation.IsRemoved);

    /// <summary>What will cut somebody off unless an operator acts, each with its fix.</summary>
    public IReadOnlyList<string> Warnings() =>
    [
        .. _keeper.Failure is { } failure ? [$"cannot renew certificates: {failure}"] : Array.Empty<string>(),
        .. _keeper.CaWarning is { } expiring ? [expiring] : Array.Empty<string>(),
        .. OverdueClients.Select(static client => client.Warning),
    ];

    /// <summary>The same without names and addresses of clients, for callers that need not be root.</summary>
    public IReadOnlyList<string> PublicWarnings() =>
    [
        .. Warnings().Except(OverdueClients.Select(static client => client.Warning), StringComparer.Ordinal),
        .. OverdueClients.Count > 0 ? ["a client has not renewed its certificate in time: etcdctl doctor names it"] : Array.Empty<string>(),
    ];

    /// <param name="adminMetrics">Is shown to root only.</param>
    public void Measure(MetricRegistry registry, MetricRegistry adminMetrics)
    {
        registry.AddSampledGauge(
            "etcd_pki_renewal_failing", "1 while this member cannot read its CAs or write a certificate that is due, otherwise 0.",
            () => _keeper.Failure is null ? 0 : 1);
        registry.AddSampledCounter(
            "etcd_pki_renewals_total", "Certificates that this member has issued to itself.", () => _keeper.Renewals);
        registry.AddSampledGauge(
            "etcd_pki_ca_expiring", "1 from a year before the cluster's CAs expire, otherwise 0.", () => _keeper.CaWarning is null ? 0 : 1);
        registry.AddSampledGauge(
            "etcd_pki_rotation_step", "The step, 1 to 3, of a rotation of the CAs that is under way, otherwise 0.",
            () => (int)(_keeper.Authority?.Step ?? RotationStep.None));
        registry.AddSampledGauge(
            "etcd_pki_overdue_clients", "Clients that use a certificate after 85 % of its life.", () => OverdueClients.Count);
        adminMetrics.AddSampledInfo(
            "etcd_pki_overdue_client_info", "Clients that use a certificate after 85 % of its life.", ["address", "name", "not_after"],
            () => OverdueClients.Select(static client => new[] { client.Address, client.Name, $"{client.NotAfter:u}" }));
    }

    public string? WhyRejected(X509Certificate2 certificate) => _revocation.WhyRejected(certificate);

    public IDisposable? Admit(X509Certificate2 certificate, EndPoint? from, Action close) =>
        _revocation.Watch(certificate, close) is { } watch ? new Both(watch, _visits.Begin(certificate, from)) : null;

    public ulong RemovedMemberOf(X509Certificate2 certificate) =>
        Holder.Of(certificate) is var holder && _revocation.IsRemoved(holder) ? holder.MemberId : 0;

    public Task<AuthorityReport?> RespondAsync(AuthorityOffer offer, X509Certificate2? caller, CancellationToken cancellationToken) =>
        _exchange.RespondAsync(offer, caller, cancellationToken);

    public async ValueTask DisposeAsync()
    {
        _timer.Dispose();
        await _checks;
        _revocation.Dispose();
    }

    private async Task CheckAsync()
    {
        var warnedAt = new Dictionary<string, long>(StringComparer.Ordinal);
        while (await _timer.WaitForNextTickAsync())
        {
            try
            {
                _keeper.Check();
                WarnDaily(warnedAt);
            }
            catch (Exception bug)
            {
                _log.Error("the check of the certificates failed", ("error", bug.ToString()));
            }
        }
    }

    private void WarnDaily(Dictionary<string, long> warnedAt)
    {
        IReadOnlyList<string> warnings = Warnings();
        string[] over = [.. warnedAt.Keys.Where(old => !warnings.Contains(old) || _clock.GetElapsedTime(warnedAt[old]) >= s_repeat)];
        foreach (string past in over)
            warnedAt.Remove(past);
        foreach (string warning in warnings.Where(warning => warnedAt.TryAdd(warning, _clock.GetTimestamp())))
            _log.Warn("certificates need attention", ("problem", warning));
    }

    private sealed class Both(IDisposable first, IDisposable second) : IDisposable
    {
        public void Dispose()
        {
            first.Dispose();
            second.Dispose();
        }
    }
}
