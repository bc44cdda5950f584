using System.Net;
using System.Runtime.CompilerServices;
using System.Security.Cryptography.X509Certificates;
using Etcd.Certificates.Verifying;
using Etcd.Pki.Managed;
using Etcd.Protocol.Errors;
using Etcd.Server.Boot;
using Etcd.Simulation.Clients;
using Etcd.Simulation.Cluster;
using Etcd.Simulation.Runs;
using Etcd.Simulation.Scheduling;
using Etcd.Store.Membership;

namespace Etcd.Simulation.Managed;

/// <summary>Stands in for TLS: asks the product's chain verifier and gate about the real certificates, for every message.</summary>
/// <remarks>A certificate may expire while a clock is wrong, a disk is full or a member is frozen, and a member that lags may not know a
/// newcomer. Every other rejection of a member or client of the cluster is a finding.</remarks>
internal class PeerHandshakes(Findings findings)
{
    protected const string Expired = "a certificate has expired";

    private static readonly string s_peer = ManagedMachine.Layout.Peer("").Certificate, s_peerCas = ManagedMachine.Layout.PeerTrustFile("");

    private readonly ConditionalWeakTable<string, IReadOnlyList<X509Certificate2>> _parsed = [];
    private readonly Dictionary<(object Shown, object Trusted, string? Host, bool IsLate), string?> _verified = [];

    /// <summary>The faults are long over, so no rejection has an excuse.</summary>
    public bool IsStrict { get; set; }

    public static bool Belongs(SimMember machine) => machine is { IsWanted: true, IsBeingRemoved: false, HasWrongData: false };

    public X509Certificate2 PeerCertificateOf(SimMember machine) => Parse(machine.Managed!.Read(s_peer))[0];

    /// <summary>Whether one member can call the peer port of another.</summary>
    public bool Connects(SimMember from, SimMember to) => Connects(from, to, asNewcomer: false);

    /// <param name="asNewcomer">The route accepts any certificate of the peers' CA.</param>
    public bool Connects(SimMember from, SimMember to, bool asNewcomer)
    {
        if (from is not { Clock: { } fromClock, Managed: { } caller } || to is not { Clock: { } toClock, Managed: { } server })
            return true;
        if (caller.Read(s_peer) == "" || caller.Read(s_peerCas) == "" || server.Read(s_peer) == "" || server.Read(s_peerCas) == "")
            return false;
        string? refusal = Verify(caller.Read(s_peer), server.Read(s_peerCas), host: null, toClock.GetUtcNow())
            ?? Verify(server.Read(s_peer), caller.Read(s_peerCas), server.PeerHost, fromClock.GetUtcNow());
        bool isExcused = refusal == Expired;
        if (refusal is null && !asNewcomer && server.Life is { } life)
        {
            X509Certificate2 shown = PeerCertificateOf(from);
            ClusterView cluster = life.Member.Cluster.Current;
            refusal = life.Managed.Gate.WhyNoPeer(shown);
            isExcused = refusal is not null && cluster.Find(Holder.Of(shown).MemberId) is null;
            if (refusal is null && cluster.IsRemoved(Holder.Of(shown).MemberId))
                findings.Add("managed: removed member accepted", $"{to.Name} accepts {from.Name} at its peer port");
            if (refusal is not null && from.MemberId != 0 && life.Managed.Gate.RemovedMemberOf(shown) == from.MemberId)
                from.Process!.Soon("told of removal", () => from.Port?.Front?.RemovedFromCluster(to.Name));
        }
        if (refusal is not null && (IsStrict || !isExcused) && Belongs(from) && Belongs(to))
            findings.Add("managed: member cut off", $"{from.Name} cannot call {to.Name}: {refusal}");
        return refusal is null;
    }

    public IReadOnlyList<X509Certificate2> Parse(string pem) => _parsed.GetValue(pem, ParsedOnce.ReadAll);

    /// <param name="host">Null for a caller.</param>
    protected string? Verify(string shown, string trusted, string? host, DateTimeOffset now)
    {
        IReadOnlyList<X509Certificate2> chain = Parse(shown);
        (object, object, string?, bool) key = (chain, Parse(trusted), host, now > chain[0].End());
        if (_verified.TryGetValue(key, out string? known))
            return known;
        ChainVerdict verdict = ChainVerifier.Verify(
            chain[0].RawDataMemory, new CertificatePool(chain.Skip(1)), new CertificatePool(Parse(trusted)),
            host is null ? ChainVerifier.ClientUsage : ChainVerifier.ServerUsage, host, now.UtcDateTime);
        return _verified[key] = verdict.Refusal is { Rule: CertificateRule.Expired } ? Expired : verdict.Refusal?.Message;
    }
}
