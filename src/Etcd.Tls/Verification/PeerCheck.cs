using System.Net;
using System.Security.Cryptography.X509Certificates;
using Etcd.Foundation.Logging;
using Etcd.Networking.Dns;
using Etcd.Tls.Material;

namespace Etcd.Tls.Verification;

/// <summary>The checks of a peer listener, for a certificate that was shown in a handshake that demands none: chain, dates, usage,
/// revocation list, allowed names, and the caller's address. Thread-safe.</summary>
public sealed class PeerCheck
{
    private readonly CertificateVerifier _verifier;
    private readonly RemoteAddressCheck? _address;

    /// <param name="settings">Of a <see cref="TlsPolicy"/> that has loaded, and so has reported what is wrong with the files.</param>
    public PeerCheck(TlsSettings settings, TimeProvider clock)
    {
        NamedFile ca = new(settings.TrustedCaFile, settings.Flag("trusted-ca-file")), crl = new(settings.CrlFile, settings.CrlFlag);
        WatchedFiles<AuthorityBundle>? authorities = ca.Path.Length == 0 ? null : new(
            "CA bundle", [ca.Path], () => AuthorityBundle.Read(ca), Logger.None, static bad => AuthorityBundle.StandIn(bad, Logger.None));
        WatchedFiles<RevocationList>? revoked = crl.Path.Length == 0 ? null : new(
            "revocation list", [crl.Path], () => RevocationList.Read(crl), Logger.None,
            static bad => RevocationList.StandIn(bad, Logger.None));
        if (!settings.ReloadsTrustedCa)
            authorities?.Freeze();
        _verifier = new CertificateVerifier(settings, authorities, revoked, clock);
        _address = settings.SkipsClientSanVerification ? null : new RemoteAddressCheck(new SystemNameLookup(DnsResolver.FromFile()));
    }

    /// <returns>Null if a peer listener would admit that caller.</returns>
    public async ValueTask<TlsRefusal?> CheckAsync(X509Certificate2 certificate, IPAddress caller) =>
        _verifier.CheckCaller(certificate.RawDataMemory.Span, static () => []).Refusal
        ?? (_address is null ? null : await _address.CheckAsync(certificate, caller, CancellationToken.None));
}
