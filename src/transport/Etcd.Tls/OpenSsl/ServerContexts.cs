using Etcd.Certificates.Keys;
using Etcd.Foundation.Logging;
using Etcd.Tls.Material;
using Etcd.Tls.Verification;

namespace Etcd.Tls.OpenSsl;

/// <summary>Keeps a <see cref="ServerContext"/> that fits the files as they are, and makes a new one when they change.</summary>
/// <remarks>Thread-safe. Also makes a new one every day, because a context is as old as the key that its session tickets are sealed with.</remarks>
internal sealed class ServerContexts(
    WatchedFiles<KeyPair> identity,
    WatchedFiles<AuthorityBundle>? authorities,
    CertificateVerifier? verifier,
    IReadOnlyList<CipherSuiteName> suites,
    TlsVersions versions,
    string certFlag,
    Logger log,
    TimeProvider clock) : IDisposable
{
    private static readonly TimeSpan s_life = TimeSpan.FromHours(24);

    private readonly Lock _lock = new();
    private volatile ServerContext? _current;
    private KeyPair? _refused;

    /// <exception cref="TlsConfigException">OpenSSL refuses the files, and there is no older context to go on with.</exception>
    public ServerContext Current
    {
        get
        {
            KeyPair mine = identity.Current;
            AuthorityBundle? trusted = authorities?.Current;
            return _current is { } known && Fits(known, mine, trusted) ? known : Renew(mine, trusted);
        }
    }

    public void Dispose() => _current?.Dispose();

    private bool Fits(ServerContext known, KeyPair mine, AuthorityBundle? trusted) =>
        (ReferenceEquals(known.Identity, mine) || ReferenceEquals(_refused, mine)) && ReferenceEquals(known.Authorities, trusted) && clock.GetUtcNow() - known.CreatedAt < s_life;

    private ServerContext Renew(KeyPair mine, AuthorityBundle? trusted)
    {
        lock (_lock)
        {
            ServerContext? old = _current;
            if (old is not null && Fits(old, mine, trusted))
                return old;
            // The old context is left to the collector: handshakes that have just taken it may still be making their first call.
            try
            {
                return _current = New(mine, trusted);
            }
            catch (TlsConfigException refused) when (old is not null)
            {
                log.Warn("refused a changed certificate; what was read before stays in use", LogField.Error(refused), ("cure", refused.Fix));
                _refused = mine;
                return _current = New(old.Identity, trusted);
            }
        }
    }

    private ServerContext New(KeyPair mine, AuthorityBundle? trusted) =>
        new(mine, trusted, verifier, suites, versions, certFlag, clock.GetUtcNow());
}
