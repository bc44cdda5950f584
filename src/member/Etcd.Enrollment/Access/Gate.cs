using System.Security.Cryptography.X509Certificates;
using Etcd.Enrollment.Authority;
using Etcd.Enrollment.Renewing;
using Etcd.Foundation.Logging;
using Etcd.Foundation.Threading;
using Etcd.Pki.Managed;
using Etcd.Pki.Rotating;
using Etcd.Server;
using Etcd.Server.Workers;
using Etcd.Store.Auth;
using Etcd.Store.Membership;

namespace Etcd.Enrollment.Access;

/// <summary>Applies <see cref="AccessRules"/> to callers, and closes client connections whose certificates have ended.</summary>
/// <remarks>Thread-safe. It works when a connection begins and when the state changes, so clients' requests pay nothing.</remarks>
public sealed class Gate : IDisposable
{
    /// <summary>The membership has no event, so it is looked at this often. Connections are closed at the second look: the response to
    /// <c>member remove</c> may be on its way to the removed member's own etcdctl.</summary>
    private static readonly TimeSpan s_look = TimeSpan.FromMilliseconds(250);

    /// <summary>A connection with a revoked key takes no new requests at once, and gets this long for those under way. A program that
    /// has a new key in its files then moves to it without a failed request.</summary>
    private static readonly TimeSpan s_revocationGrace = TimeSpan.FromSeconds(1);

    private readonly IMember _member;
    private readonly TimeProvider _clock;
    private readonly CertificateKeeper _keeper;
    private readonly ReplicatedList _list;
    private readonly Logger _log;
    private readonly Lock _lock = new();
    private readonly Dictionary<Credential, HashSet<Connection>> _open = [];
    private volatile Issuers? _issuers;
    private (AuthView? Auth, ClusterView? Cluster, ClusterAuthority? Authority) _seen;
    private HashSet<Credential> _endedAtLastLook = [];
    private Task _revokedClosed = Task.CompletedTask;

    public Gate(IMember member, CertificateKeeper keeper, ReplicatedList list, TimeProvider clock, Logger log)
    {
        (_member, _keeper, _list, _clock, _log) = (member, keeper, list, clock, log);
        member.Auth.Changed += CloseEndedClients;
    }

    internal IEnumerable<ClientRole> Clients => ReplicatedList.ClientsIn(_member.Auth.Current);

    /// <summary>Whether some CA is older than the list, so that a client's key counts without being on it.</summary>
    internal bool AcceptsUnlisted => _keeper.Authority?.Trusted.Any(set => Rules.MayBeUnlisted(set.Kind)) ?? true;

    private AccessRules Rules => new(_list.Current, _member.Cluster.Current, HasClient)
    {
        Own = _keeper.Keys,
        IsAuthEnabled = _member.Auth.Current.Enabled,
        IsCurrent = _member.IsReady && _member.HasLeader,
    };

    /// <summary>Whether a member or client is gone. False for a certificate that names neither.</summary>
    internal bool IsRemoved(Holder holder) =>
        holder.Generation.Length > 0 ? !HasClient(holder) : holder.MemberId != 0 && _member.Cluster.Current.Find(holder.MemberId) is null;

    public bool HasClient(string name) => Clients.Any(client => client.Client == name);

    /// <summary>Completes when the connections are closed whose keys this member knows to be revoked.</summary>
    internal Task WaitUntilRevokedAreClosedAsync(CancellationToken cancellationToken)
    {
        lock (_lock)
            return _revokedClosed.WaitAsync(cancellationToken);
    }

    /// <summary>Null for a certificate that may connect to the client port.</summary>
    public string? WhyRejected(X509Certificate2 certificate) => WhyRejected(Credential.Of(certificate));

    /// <summary>A member without the cluster's data knows no clients, so it must not tell one that its certificate is revoked.
    /// <see cref="Watch"/> then closes the connection, and the client calls another member.</summary>
    public string? WhyRejectedInHandshake(X509Certificate2 certificate) =>
        _member.Readiness == Readiness.Starting ? null : WhyRejected(certificate);

    /// <summary>Null for a certificate that may call the peer port.</summary>
    public string? WhyNoPeer(X509Certificate2 certificate)
    {
        var shown = Credential.Of(certificate);
        return Rules.AtPeerPort(shown, KindOf(shown.Issuer));
    }

    /// <summary>The id of the removed member that a certificate belongs to; 0 if it does not belong to one.</summary>
    public ulong RemovedMemberOf(X509Certificate2 certificate) =>
        Credential.Of(certificate).Holder.MemberId is var id && _member.Cluster.Current.IsRemoved(id) ? id : 0;

    /// <param name="drain">Makes the connection take no new requests. Is called, on the thread pool, when its key is revoked.</param>
    /// <param name="close">Is called, on the thread pool, when the certificate no longer counts.</param>
    /// <returns>To be disposed of when the connection ends; null if the certificate has ended during the handshake.</returns>
    public IDisposable? Watch(X509Certificate2 certificate, Action drain, Action close)
    {
        var connection = new Connection(this, Credential.Of(certificate), drain, close);
        lock (_lock)
        {
            if (WhyRejected(connection.Credential) is not null)
                return null;
            if (!_open.TryGetValue(connection.Credential, out HashSet<Connection>? same))
                _open[connection.Credential] = same = [];
            same.Add(connection);
        }
        return connection;
    }

    public void Dispose() => _member.Auth.Changed -= CloseEndedClients;

    /// <summary>Starts the job that closes the connections of certificates that no longer count.</summary>
    public void Start(Lifetime owner, Jobs jobs) => jobs.Every(owner, s_look, "connections of revoked certificates", _ =>
    {
        Look();
        return Task.CompletedTask;
    });

    private string? WhyRejected(Credential shown) => Rules.AtClientPort(shown, KindOf(shown.Issuer));

    private bool HasClient(Holder client) => _member.Auth.Current.HasRole(client.Name, new ClientRole(client.Name, client.Generation).Name);

    private CaKind KindOf(CaReference issuer)
    {
        // A member that cannot read its CAs goes on serving with the bundles that it has.
        if (_keeper.Authority is not { } authority)
            return CaKind.Adopted;
        if (_issuers is not { } issuers || !ReferenceEquals(issuers.Authority, authority))
            _issuers = issuers = new Issuers(authority);
        return issuers.KindOf(issuer);
    }

    private void CloseEndedClients()
    {
        lock (_lock)
        {
            Close(_open.Keys.Where(shown => shown.Holder.Generation.Length > 0 && !HasClient(shown.Holder)), "the client was removed");
            foreach (Credential revoked in _open.Keys.Where(shown => _list.Current.IsRevoked(shown.Holder, shown.Key)).ToArray())
            {
                _open.Remove(revoked, out HashSet<Connection>? connections);
                _revokedClosed = Task.WhenAll(_revokedClosed, DrainAndCloseAsync(revoked, connections!));
            }
        }
    }

    private async Task DrainAndCloseAsync(Credential credential, HashSet<Connection> connections)
    {
        await Task.Yield(); // The caller is the apply thread.
        foreach (Connection connection in connections)
            connection.Drain();
        await Task.Delay(s_revocationGrace, _clock);
        await CloseAsync(credential, connections, $"the key {credential.Key} was revoked");
    }

    private void Look()
    {
        lock (_lock)
        {
            (AuthView?, ClusterView?, ClusterAuthority?) now = (_member.Auth.Current, _member.Cluster.Current, _keeper.Authority);
            if (_seen == now && _endedAtLastLook.Count == 0)
                return;
            _seen = now;
            HashSet<Credential> ended = [.. _open.Keys.Where(shown => WhyRejected(shown) is not null)];
            foreach (Credential shown in ended.Intersect(_endedAtLastLook))
            {
                bool isRemoved = _member.Cluster.Current.IsRemoved(shown.Holder.MemberId);
                Close([shown], isRemoved ? "the member was removed" : WhyRejected(shown));
            }
            _endedAtLastLook = ended;
        }
    }

    /// <summary>Under the lock.</summary>
    private void Close(IEnumerable<Credential> ended, string? reason)
    {
        foreach (Credential credential in ended.ToArray())
        {
            _open.Remove(credential, out HashSet<Connection>? connections);
            _ = CloseAsync(credential, connections!, reason);
        }
    }

    private async Task CloseAsync(Credential credential, HashSet<Connection> connections, string? reason)
    {
        await Task.Yield(); // The apply thread may be the caller, and closing runs a connection's own code.
        foreach (Connection connection in connections)
            connection.Close();
        _log.Info(
            "closed connections", new LogField("name", credential.Holder.Name) { NamesUsers = true }, ("count", connections.Count),
            ("reason", reason));
    }

    private sealed class Issuers
    {
        private readonly Dictionary<CaReference, CaKind> _kinds = [];
        private readonly CaKind _ofOthers;

        public Issuers(ClusterAuthority authority)
        {
            Authority = authority;
            if (authority.Bridge.Kept is { } kept)
                _kinds[kept.Reference] = CaKind.Kept;
            foreach (CaSet set in authority.Trusted)
                _kinds[set.Client.Reference] = _kinds[set.Peer.Reference] = set.Kind;
            // The operator's own CA may have intermediates.
            _ofOthers = authority.Current.Kind == CaKind.Adopted ? CaKind.Adopted : CaKind.Unknown;
        }

        public ClusterAuthority Authority { get; }

        public CaKind KindOf(CaReference issuer) => _kinds.TryGetValue(issuer, out CaKind kind)
            ? kind
            : _kinds.Where(ca => ca.Key.Fits(issuer)).Select(static ca => ca.Value).FirstOrDefault(_ofOthers);
    }

    private sealed class Connection(Gate owner, Credential credential, Action drain, Action close) : IDisposable
    {
        public Credential Credential => credential;

        public void Drain() => drain();

        public void Close() => close();

        public void Dispose()
        {
            lock (owner._lock)
            {
                if (owner._open.TryGetValue(credential, out HashSet<Connection>? same) && same.Remove(this) && same.Count == 0)
                    owner._open.Remove(credential);
            }
        }
    }
}
