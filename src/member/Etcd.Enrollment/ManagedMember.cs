using System.Net;
using System.Security.Cryptography.X509Certificates;
using Etcd.Enrollment.Access;
using Etcd.Enrollment.Authority;
using Etcd.Enrollment.Clients;
using Etcd.Enrollment.Renewing;
using Etcd.Enrollment.Rotating;
using Etcd.Foundation.Logging;
using Etcd.Foundation.Threading;
using Etcd.Server;
using Etcd.Server.Workers;

namespace Etcd.Enrollment;

/// <summary>What runs beside a member with <c>--ca-dir</c>: the list of keys, the gate, and its part in rotations.</summary>
/// <remarks>It knows no socket, so a server and the simulator share it. Thread-safe.</remarks>
internal sealed class ManagedMember
{
    private readonly VisitLog _visits;

    /// <summary>Starts its jobs.</summary>
    public ManagedMember(
        Lifetime lifetime, Jobs jobs, CertificateKeeper keeper, IMember member, PostOffer post, TimeProvider clock, Logger log)
    {
        (Keeper, log) = (keeper, log.For("pki"));
        keeper.Check(member.MemberId);
        var list = new ReplicatedList(member);
        _visits = new VisitLog(clock);
        Gate = lifetime.Own(new Gate(member, keeper, list, clock, log));
        Gate.Start(lifetime, jobs);
        Exchange = new AuthorityExchange(member, keeper, list, _visits, Gate, post, clock);
        var uses = new KeyUses(keeper.PathBesideCertificates(KeyUses.FileName), keeper.Files, _visits, log);
        uses.Start(lifetime, jobs, () => member.IsReady ? list.Current : null);
        Services = new CertificateServices(
            new ClientIssuer(member, keeper, list, Gate, _visits, clock), new ClientKeys(member, list, Gate, _visits, uses),
            new Rotation(member, keeper, list, Exchange, clock));
        var upkeep = new ListUpkeep(member, keeper, list, Gate, _visits);
        CertificateHealth.Declare(
            member.Health, keeper, () => list.Current, () => upkeep.Failure, () => OverdueClients, () => Gate.Clients);
        jobs.Every(lifetime, ListUpkeep.Interval, "list of certified keys", upkeep.RunOnceAsync);
    }

    public CertificateKeeper Keeper { get; }

    public Gate Gate { get; }

    public AuthorityExchange Exchange { get; }

    public CertificateServices Services { get; }

    public IReadOnlyList<OverdueClient> OverdueClients => _visits.Overdue(Gate.IsRemoved);

    /// <summary>The certificates of present clients that this member has seen since its start.</summary>
    public IEnumerable<SeenCertificate> ClientCertificates =>
        _visits.LastCertificates().Where(seen => !Gate.IsRemoved(seen.Holder)).Select(static seen => seen.Certificate);

    /// <summary>Registers a connection to the client port, after its handshake.</summary>
    /// <param name="drain">Makes the connection take no new requests.</param>
    /// <param name="close">Ends it.</param>
    /// <returns>To be disposed of when the connection ends; null if the certificate does not count.</returns>
    public IDisposable? Admit(X509Certificate2 certificate, EndPoint? from, Action drain, Action close) =>
        Gate.Watch(certificate, drain, close) is { } watch ? new Both(watch, _visits.Begin(certificate, from, drain, close)) : null;

    private sealed class Both(IDisposable first, IDisposable second) : IDisposable
    {
        public void Dispose()
        {
            first.Dispose();
            second.Dispose();
        }
    }
}
