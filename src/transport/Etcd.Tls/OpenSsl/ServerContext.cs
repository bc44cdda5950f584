using System.Security.Cryptography.X509Certificates;
using System.Text;
using Etcd.Certificates.Keys;
using Etcd.Cryptography;
using Etcd.Tls.Material;
using Etcd.Tls.Verification;

namespace Etcd.Tls.OpenSsl;

/// <summary>Everything that handshakes have in common while the files do not change: one <c>SSL_CTX</c>.</summary>
/// <remarks>Also the life of the key that session tickets are sealed with: a new context makes old tickets worthless. Where client
/// certificates are demanded there are no tickets: each would have to be judged again like the certificate in it, and OpenSSL 3.0 takes as
/// long to make one as for half a handshake.</remarks>
internal sealed unsafe class ServerContext : IDisposable
{
    private const int SetReadAhead = 41, SetSessionCacheMode = 44, SetMode = 33, GiveChainCertificate = 89, SetSignatureAlgorithms = 98, SetMinVersion = 123, SetMaxVersion = 124;
    private const int SessionCacheOff = 0, ModeReleaseBuffers = 0x10;

    private const ulong NoCompression = 1UL << 17, NoRenegotiation = 1UL << 30, NoTicket = 1UL << 14, CipherServerPreference = 1UL << 22;

    /// <summary>The verifier needs a caller's certificates as they are sent. Go does not take compressed ones either.</summary>
    private const ulong NoCompressedCertificates = 1UL << 33;

    /// <summary>At the distributions' level OpenSSL does not send a certificate that is signed with SHA-1. Go sends it, and the other side
    /// decides. What the handshake itself may use is listed in <see cref="SignatureAlgorithms"/> and the suites.</summary>
    private const int SecurityLevel = 0;

    private const string SignatureAlgorithms =
        "RSA-PSS+SHA256:ECDSA+SHA256:ed25519:RSA-PSS+SHA384:RSA-PSS+SHA512:RSA+SHA256:RSA+SHA384:RSA+SHA512:ECDSA+SHA384:ECDSA+SHA512";

    /// <summary>An OpenSSL that does not know these names ignores the whole list.</summary>
    private const string MlDsaAlgorithms = ":mldsa44:mldsa65:mldsa87";

    private const string Tls13Suites = "TLS_AES_128_GCM_SHA256:TLS_AES_256_GCM_SHA384:TLS_CHACHA20_POLY1305_SHA256";

    /// <param name="verifier">Judges client certificates; null if none are asked for.</param>
    /// <exception cref="TlsConfigException">OpenSSL refuses the key, the certificate or the suites.</exception>
    public ServerContext(
        KeyPair identity, AuthorityBundle? authorities, CertificateVerifier? verifier, IReadOnlyList<CipherSuiteName> suites,
        TlsVersions versions, string certFlag, DateTimeOffset createdAt)
    {
        (Identity, Authorities, Verifier, CreatedAt) = (identity, authorities, verifier, createdAt);
        Handle = new SslContextHandle(LibSsl.SSL_CTX_new_ex(HandshakeLibrary.Context, 0, LibSsl.TLS_server_method()));
        if (Handle.IsInvalid)
            throw new TlsConfigException($"tls: {OpenSslError.Take().Text}", "OpenSSL could not be set up on this machine");
        LibSsl.ERR_clear_error();
        LibSsl.SSL_CTX_set_security_level(Handle, SecurityLevel);
        _ = LibSsl.SSL_CTX_set_options(Handle, NoCompression | NoCompressedCertificates | NoRenegotiation | CipherServerPreference);
        Control(SetMinVersion, (int)versions.Minimum);
        Control(SetMaxVersion, (int)versions.Maximum);
        Control(SetMode, ModeReleaseBuffers);
        Control(SetReadAhead, 1);
        string tls12Suites = string.Join(':', suites.Select(static suite => suite.OpenSslName));
        if ((versions.Allows12 && LibSsl.SSL_CTX_set_cipher_list(Handle, tls12Suites) != 1)
            || LibSsl.SSL_CTX_set_ciphersuites(Handle, Tls13Suites) != 1)
            throw new TlsConfigException($"tls: {OpenSslError.Take().Text}", "this machine's OpenSSL does not know any of the suites in --cipher-suites");
        fixed (byte* algorithms = Encoding.ASCII.GetBytes(SignatureAlgorithms + (MlDsa.IsSupported ? MlDsaAlgorithms : "") + '\0'))
            _ = LibSsl.SSL_CTX_ctrl(Handle, SetSignatureAlgorithms, 0, (nint)algorithms);
        SetUpIdentity(certFlag);
        SetUpSessions();
        SetUpVerification();
        LibSsl.SSL_CTX_set_alpn_select_cb(Handle, &SslCallbacks.SelectProtocol, 0);
    }

    public KeyPair Identity { get; }

    public AuthorityBundle? Authorities { get; }

    public CertificateVerifier? Verifier { get; }

    public DateTimeOffset CreatedAt { get; }

    public SslContextHandle Handle { get; }

    public void Dispose() => Handle.Dispose();

    private void SetUpIdentity(string certFlag)
    {
        nint certificate = Load(Identity.Certificate);
        nint key = LoadKey();
        bool isTaken = certificate != 0 && key != 0
            && LibSsl.SSL_CTX_use_certificate(Handle, certificate) == 1 && LibSsl.SSL_CTX_use_PrivateKey(Handle, key) == 1;
        LibSsl.X509_free(certificate);
        LibSsl.EVP_PKEY_free(key);
        foreach (X509Certificate2 intermediate in Identity.Intermediates)
        {
            nint extra = Load(intermediate);
            // 0: the context takes over our reference. With 1 it would take one of its own, and ours would never be given back.
            bool isAdded = extra != 0 && LibSsl.SSL_CTX_ctrl(Handle, GiveChainCertificate, 0, extra) == 1;
            if (isAdded)
                continue;
            LibSsl.X509_free(extra);
            throw new TlsConfigException(
                $"tls: {OpenSslError.Take().Text}",
                $"{certFlag}: this machine's OpenSSL cannot send the intermediate \"{intermediate.Subject}\", and clients need it: issue it again");
        }
        if (!isTaken)
            throw new TlsConfigException($"tls: {OpenSslError.Take().Text}", $"{certFlag}: this machine's OpenSSL does not accept the certificate or its key: issue both again");
    }

    private void SetUpSessions()
    {
        Control(SetSessionCacheMode, SessionCacheOff); // Tickets are kept by the clients; nothing is kept here.
        ReadOnlySpan<byte> id = "etcd"u8;
        fixed (byte* start = id)
            _ = LibSsl.SSL_CTX_set_session_id_context(Handle, start, (uint)id.Length);
        bool hasTickets = Verifier is null;
        _ = LibSsl.SSL_CTX_set_num_tickets(Handle, hasTickets ? 1u : 0u);
        if (!hasTickets)
            _ = LibSsl.SSL_CTX_set_options(Handle, NoTicket);
    }

    private void SetUpVerification()
    {
        if (Verifier is null)
            return;
        LibSsl.SSL_CTX_set_verify(Handle, LibSsl.VerifyPeer | LibSsl.VerifyFailIfNoPeerCertificate, 0);
        LibSsl.SSL_CTX_set_cert_verify_callback(Handle, &SslCallbacks.Verify, 0);
        foreach (X509Certificate2 authority in Authorities?.Certificates ?? [])
        {
            nint certificate = Load(authority);
            _ = LibSsl.SSL_CTX_add_client_CA(Handle, certificate);
            LibSsl.X509_free(certificate);
        }
    }

    private void Control(int command, nint number) => LibSsl.SSL_CTX_ctrl(Handle, command, number, 0);

    private static nint Load(X509Certificate2 certificate)
    {
        fixed (byte* start = certificate.RawDataMemory.Span)
        {
            byte* cursor = start;
            return LibSsl.d2i_X509(0, &cursor, certificate.RawDataMemory.Length);
        }
    }

    private nint LoadKey()
    {
        fixed (byte* start = Identity.KeyDer)
        {
            byte* cursor = start;
            return LibSsl.d2i_AutoPrivateKey(0, &cursor, Identity.KeyDer.Length);
        }
    }
}
