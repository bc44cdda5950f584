using System.Security.Cryptography.X509Certificates;
using Etcd.Enrollment.Authority;
using Etcd.Enrollment.Renewing;
using Etcd.Foundation.Logging;
using Etcd.Server;

namespace Etcd.Enrollment.Clients;

/// <summary>Knows from the replicated state whose certificates have ended, and closes their connections to the client port.</summary>
/// <remarks>Thread-safe. It works when a connection begins and when that state changes, so requests pay nothing.</remarks>
public sealed class Revocation : IDisposable
{
    /// <summary>The membership has no event, so it is looked at this often. A removed member's connections are closed at the second
    /// look: the response to <c>member remove</c> may be on its way to the removed member's own etcdctl.</summary>
    private static readonly TimeSpan s_look = TimeSpan.FromMilliseconds(250);

    private readonly IMember _member;
    private readonly CertificateKeeper _keeper;
    private readonly Logger _log;
    private readonly Lock _lock = new();
    private readonly Dictionary<Credential, HashSet<Connection>> _open = [];
    private readonly ITimer _timer;
    private IReadOnlyList<ulong> _removedAtLastLook = [];
    private string[] _trustedNames = [];
    private ClusterAuthority? _trusted;

    public Revocation(IMember member, CertificateKeeper keeper, TimeProvider clock, Logger log)
    {
        (_member, _keeper, _log) = (member, keeper, log);
        member.Auth.Changed += CloseRemovedClients;
        _timer = clock.CreateTimer(_ => Look(), null, s_look, s_look);
    }

    public bool IsRemoved(Holder holder) => holder.Generation.Length > 0
        ? !_member.Auth.Current.HasRole(holder.Name, new ClientRole(holder.Name, holder.Generation).Name)
        : holder.MemberId != 0 && _member.Cluster.Current.IsRemoved(holder.MemberId);

    /// <summary>Null for a certificate that may connect.</summary>
    public string? WhyRejected(X509Certificate2 certificate) => Holder.Of(certificate) switch
    {
        var holder when !IsRemoved(holder) => null,
        { MemberId: not 0 and var id } => $"it belongs to member {id:x}, which was removed from the cluster",
        var client when _member.IsReady => $"client \"{client.Name}\" was removed; a client that is added again needs its new certificate",
        var client => $"this member does not know client \"{client.Name}\": it was removed, or the member has not caught up yet",
    };

    /// <param name="close">Is called, on the thread pool, when the certificate's holder is removed or its CA is dropped.</param>
    /// <returns>To be disposed of when the connection ends; null if the holder was removed during the handshake.</returns>
    public IDisposable? Watch(X509Certificate2 certificate, Action close)
    {
        var connection = new Connection(this, new Credential(Holder.Of(certificate), certificate.Issuer), close);
        lock (_lock)
        {
            if (IsRemoved(connection.Credential.Holder))
                return null;
            if (!_open.TryGetValue(connection.Credential, out HashSet<Connection>? same))
                _open[connection.Credential] = same = [];
            same.Add(connection);
        }
        return connection;
    }

    public void Dispose()
    {
        _member.Auth.Changed -= CloseRemovedClients;
        _timer.Dispose();
    }

    private void CloseRemovedClients() =>
        Close(credential => credential.Holder.Generation.Length > 0 && IsRemoved(credential.Holder), "the client was removed");

    private void Look()
    {
        lock (_lock)
        {
            IReadOnlyList<ulong> removed = _removedAtLastLook;
            _removedAtLastLook = _member.Cluster.Current.Removed;
            if (removed.Count > 0)
                Close(credential => removed.Contains(credential.Holder.MemberId), "the member was removed");
            if (_keeper.Authority is not { } authority || authority == _trusted)
                return;
            string[] dropped = _trustedNames;
            _trusted = authority;
            _trustedNames = [.. authority.Trusted.SelectMany(static set => new[] { set.Client.Subject, set.Peer.Subject })];
            Close(credential => dropped.Contains(credential.Issuer) && !_trustedNames.Contains(credential.Issuer), "its CA was dropped");
        }
    }

    private void Close(Func<Credential, bool> hasEnded, string reason)
    {
        lock (_lock)
        {
            foreach (Credential credential in _open.Keys.Where(hasEnded).ToArray())
            {
                _open.Remove(credential, out HashSet<Connection>? connections);
                // The apply thread may be the caller, and closing runs a connection's own code.
                ThreadPool.QueueUserWorkItem(_ =>
                {
                    foreach (Connection connection in connections!)
                        connection.Close();
                    _log.Info("closed connections", ("name", credential.Holder.Name), ("count", connections.Count), ("reason", reason));
                });
            }
        }
    }

    private sealed record Credential(Holder Holder, string Issuer);

    private sealed class Connection(Revocation owner, Credential credential, Action close) : IDisposable
    {
        public Credential Credential => credential;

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
