using System.Net;
using System.Security.Cryptography.X509Certificates;
using Etcd.Enrollment.Access;
using Etcd.Enrollment.Authority;
using Etcd.Enrollment.Clients;
using Etcd.Enrollment.Renewing;
using Etcd.Enrollment.Rotating;
using Etcd.Foundation.Logging;
using Etcd.Foundation.Metrics;
using Etcd.Foundation.Threading;
using Etcd.Hosting.Listening;
using Etcd.Peer;
using Etcd.Pki.Rotating;
using Etcd.Protocol.Certificates;
using Etcd.Server;
using Etcd.Tls;

namespace Etcd.Hosting.Certificates;

/// <summary>Connects what Etcd.Enrollment does for a member with <c>--ca-dir</c> to its ports, clock, log and metrics.</summary>
internal sealed class ManagedCertificates : ICallerRegistry, IManagedPeers
{
    private readonly CertificateKeeper _keeper;
    private readonly VisitLog _visits;
    private readonly Gate _gate;
    private readonly AuthorityExchange _exchange;
    private readonly TimeProvider _clock;
    private readonly Logger _log;

    private ManagedCertificates(Lifetime lifetime, CertificateKeeper keeper, IMember member, PostOffer post, TimeProvider clock, Logger log)
    {
        (_keeper, _clock, _log) = (keeper, clock, log.For("pki"));
        keeper.Check(member.MemberId);
        var list = new ReplicatedList(member);
        _visits = new VisitLog(clock);
        _gate = lifetime.Own(new Gate(member, keeper, list, clock, _log));
        _exchange = new AuthorityExchange(member, keeper, list, _visits, _gate, post, clock);
        Services = new CertificateServices(
            new ClientIssuer(member, keeper, list, _gate, _visits), new Rotation(member, keeper, list, _exchange, clock));
        var upkeep = new ListUpkeep(member, keeper, list, _gate);
        CertificateHealth.Declare(
            member.Health, keeper, () => list.Current, () => upkeep.Failure, () => OverdueClients, () => _gate.Clients);
        lifetime.Run("certificate renewal", stopping => RepeatAsync(keeper.Interval, CheckFiles, stopping));
        lifetime.Run("list of certified keys", stopping => RepeatAsync(ListUpkeep.Interval, upkeep.RunOnceAsync, stopping));
    }

    public CertificateServices Services { get; }

    private IReadOnlyList<OverdueClient> OverdueClients => _visits.Overdue(_gate.IsRemoved);

    public static ManagedCertificates Attach(Lifetime lifetime, CertificateKeeper keeper, IMember member, PeerSide peers, Logger log)
    {
        var certificates = new ManagedCertificates(lifetime, keeper, member, peers.PostOffer, TimeProvider.System, log);
        peers.Managed = certificates;
        return certificates;
    }

    /// <summary>For <c>/readyz?verbose</c>, whose callers need not be root: without names and addresses of clients.</summary>
    public IReadOnlyList<string> PublicWarnings() =>
    [
        .. _keeper.Failure is { } failure ? [$"cannot renew certificates: {failure}"] : Array.Empty<string>(),
        .. _keeper.CaExpiry is { } day ? [$"the cluster's CAs expire on {day}: run etcdctl pki rotate"] : Array.Empty<string>(),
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
            "etcd_pki_ca_expiring", "1 from a year before the cluster's CAs expire, otherwise 0.", () => _keeper.CaExpiry is null ? 0 : 1);
        registry.AddSampledGauge(
            "etcd_pki_rotation_step", "The step, 1 to 3, of a rotation of the CAs that is under way, otherwise 0.",
            () => (int)(_keeper.Authority?.Step ?? RotationStep.None));
        registry.AddSampledGauge(
            "etcd_pki_earlier_cas", "Earlier CAs with which programs can still verify this member, until etcdctl pki retire.",
            () => _keeper.Authority?.Bridge.Count ?? 0);
        registry.AddSampledGauge(
            "etcd_pki_overdue_clients", "Clients that use a certificate after 85 % of its life.", () => OverdueClients.Count);
        adminMetrics.AddSampledInfo(
            "etcd_pki_overdue_client_info", "Clients that use a certificate after 85 % of its life.", ["address", "name", "not_after"],
            () => OverdueClients.Select(static client => new[] { client.Address, client.Name, $"{client.NotAfter:u}" }));
    }

    public string? WhyRejected(X509Certificate2 certificate) => _gate.WhyRejected(certificate);

    public bool HasClient(string name) => _gate.HasClient(name);

    public IDisposable? Admit(X509Certificate2 certificate, EndPoint? from, Action drain, Action close) =>
        _gate.Watch(certificate, close) is { } watch ? new Both(watch, _visits.Begin(certificate, from, drain, close)) : null;

    public string? WhyNoPeer(X509Certificate2 certificate) => _gate.WhyNoPeer(certificate);

    public ulong RemovedMemberOf(X509Certificate2 certificate) => _gate.RemovedMemberOf(certificate);

    public Task<AuthorityReport?> RespondAsync(AuthorityOffer offer, X509Certificate2? caller, CancellationToken cancellationToken) =>
        _exchange.RespondAsync(offer, caller, cancellationToken);

    private Task CheckFiles(CancellationToken cancellationToken)
    {
        _keeper.Check();
        return Task.CompletedTask;
    }

    private async Task RepeatAsync(TimeSpan interval, Func<CancellationToken, Task> job, CancellationToken stopping)
    {
        using var timer = new PeriodicTimer(interval, _clock);
        while (await timer.WaitForNextTickAsync(stopping))
        {
            try
            {
                await job(stopping);
            }
            catch (Exception bug) when (!stopping.IsCancellationRequested)
            {
                _log.Error("the check of the certificates failed", ("error", bug.ToString()));
            }
        }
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
