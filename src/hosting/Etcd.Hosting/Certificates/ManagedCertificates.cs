using System.Net;
using System.Security.Cryptography.X509Certificates;
using Etcd.Enrollment;
using Etcd.Enrollment.Access;
using Etcd.Enrollment.Authority;
using Etcd.Enrollment.Clients;
using Etcd.Enrollment.Renewing;
using Etcd.Foundation.Metrics;
using Etcd.Peer;
using Etcd.Pki.Rotating;
using Etcd.Protocol.Certificates;
using Etcd.Tls;

namespace Etcd.Hosting.Certificates;

/// <summary>Connects what Etcd.Enrollment does for a member with <c>--ca-dir</c> to its ports and metrics.</summary>
internal sealed class ManagedCertificates(ManagedMember managed) : ICallerRegistry, IManagedPeers
{
    private readonly CertificateKeeper _keeper = managed.Keeper;
    private readonly Gate _gate = managed.Gate;

    public CertificateServices Services => managed.Services;

    /// <inheritdoc cref="CertificateKeeper.Authority"/>
    public ClusterAuthority? Authority => _keeper.Authority;

    private IReadOnlyList<OverdueClient> OverdueClients => managed.OverdueClients;

    /// <summary>For <c>/readyz?verbose</c>, whose callers need not be root: without names and addresses of clients.</summary>
    public IReadOnlyList<string> PublicWarnings() =>
    [
        .. _keeper.Failure is { } failure ? [$"cannot renew certificates: {failure}"] : Array.Empty<string>(),
        .. _keeper.CaExpiry is { } day ? [$"the cluster's CAs expire on {day}: run etcdctl pki rotate"] : Array.Empty<string>(),
        .. _keeper.CompanyExpiry is { } end ? [$"the certificate from the company's root ends on {end}"] : Array.Empty<string>(),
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
            "etcd_pki_ca_expiring", "1 when the cluster's CAs, or their certificate from a company's root, end soon, otherwise 0.",
            () => (_keeper.CaExpiry ?? _keeper.CompanyExpiry) is null ? 0 : 1);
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
        adminMetrics.AddSampledInfo(
            "etcd_pki_client_certificate_info", "The last certificate of each client's key that this member has seen since its start.",
            ["address", "key", "name", "not_after"],
            () => managed.ClientCertificates.Select(static seen => new[] { seen.Address, seen.Key, seen.Name, $"{seen.NotAfter:u}" }));
    }

    public string? WhyRejected(X509Certificate2 certificate) => _gate.WhyRejectedInHandshake(certificate);

    public bool HasClient(string name) => _gate.HasClient(name);

    public IDisposable? Admit(X509Certificate2 certificate, EndPoint? from, Action drain, Action close) =>
        managed.Admit(certificate, from, drain, close);

    public string? WhyNoPeer(X509Certificate2 certificate) => _gate.WhyNoPeer(certificate);

    public ulong RemovedMemberOf(X509Certificate2 certificate) => _gate.RemovedMemberOf(certificate);

    public Task<AuthorityReport?> RespondAsync(AuthorityOffer offer, X509Certificate2? caller, CancellationToken cancellationToken) =>
        managed.Exchange.RespondAsync(offer, caller, cancellationToken);
}
