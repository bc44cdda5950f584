using Etcd.Cryptography;
using Etcd.Networking;
using Etcd.Tls.Listening;
using Etcd.Tls.OpenSsl;

namespace Etcd.Tls.Explaining;

/// <summary>Says in Go's words, and then in plain ones, why a handshake failed.</summary>
internal static class HandshakeTexts
{
    public static TlsRefusal NotTls(ListenerKind kind) => new(
        TlsRule.NotTls, "tls: first record does not look like a TLS handshake",
        $"--listen-{(kind == ListenerKind.V2Proxy ? "client" : kind.ToString().ToLowerInvariant())}-urls",
        "the caller speaks plain HTTP to an https:// address: let it use https://, or add an http:// URL to the flag"
        + (kind == ListenerKind.Peer ? ". Members call the peer URL in the member list, which `etcdctl member update` changes" : ""));

    public static TlsRefusal NoCertificate(TlsSettings settings) => new(
        TlsRule.NoCertificate, "tls: client didn't provide a certificate", settings.Flag(settings.ClientCertAuth ? "client-cert-auth" : "trusted-ca-file"),
        "give the caller a certificate from the trusted CA (curl and etcdctl: --cert and --key), or drop the flag to accept callers without a certificate");

    public static TlsRefusal TimedOut(TimeSpan limit) => new(
        TlsRule.TimedOut, "tls: handshake timeout", "", $"the caller did not finish its handshake within {limit.TotalSeconds:0} s; a port scanner does that, and a broken network");

    /// <summary>Explains a session that failed.</summary>
    public static TlsRefusal Explain(SslSession session, FirstBytes first, TlsSettings settings)
    {
        if (session.Refusal is { } refused)
            return refused;
        if (session.Failure is { } broken)
            return new TlsRefusal(TlsRule.Broken, $"tls: {broken.Message}", "", "a fault in this server, please report it");
        OpenSslError error = session.Error;
        if (error.RemoteAlert is { } alert)
            return RemoteAlert(alert, settings);
        return error.Reason switch
        {
            OpenSslError.NoCertificate => NoCertificate(settings),
            OpenSslError.UnsupportedProtocol or OpenSslError.VersionTooLow or OpenSslError.WrongVersionNumber => new TlsRefusal(
                TlsRule.ProtocolVersion, $"tls: client offered only unsupported versions: [{Versions(first.ClientVersion)}]", "--tls-min-version",
                "the caller is too old (TLS 1.2 is the least), or the flag asks for more than it can: update the caller, or lower the flag"),
            OpenSslError.NoSharedCipher or OpenSslError.NoSharedSignature
                when OpenSslAlgorithm.Find(session.OwnCertificate.PublicKey.Oid.Value) is { IsMlDsa: true } algorithm => new TlsRefusal(
                TlsRule.CipherSuite, "tls: peer doesn't support any of the certificate's signature algorithms", settings.Flag("cert-file"),
                $"the key is {algorithm.Name}, which needs a caller with TLS 1.3 and OpenSSL 3.5; Go's etcd and etcdctl up to 3.7 lack it"),
            OpenSslError.NoSharedCipher or OpenSslError.NoSharedSignature => new TlsRefusal(
                TlsRule.CipherSuite, "tls: no cipher suite supported by both client and server", "--cipher-suites",
                "add a suite that the caller has to the flag, or leave the flag out; a suite with ECDSA in its name needs an ECDSA certificate, one with RSA an RSA certificate"),
            OpenSslError.NoApplicationProtocol => new TlsRefusal(
                TlsRule.ApplicationProtocol, $"tls: client requested unsupported application protocols ([{string.Join(' ', session.RefusedProtocols.Select(static name => $"\"{name}\""))}])", "", "the caller offers neither HTTP/2 nor HTTP/1.1: it is not an etcd client"),
            _ => new TlsRefusal(TlsRule.Broken, $"tls: {error.Text}", "", "the caller violates the protocol; something between the two may be changing bytes"),
        };
    }

    private static TlsRefusal RemoteAlert(int alert, TlsSettings settings)
    {
        string fix = alert switch
        {
            42 or 46 or 48 => $"the caller does not trust the certificate in {settings.Flag("cert-file")}: give it the CA that issued it (curl and etcdctl: --cacert), and reach this server under a name or address in its subjectAltName",
            45 => $"the caller finds that the certificate in {settings.Flag("cert-file")} has expired: issue it again, or set the caller's clock",
            43 => $"the certificate in {settings.Flag("cert-file")} lacks the usage serverAuth",
            70 => "the two sides share no TLS version: see --tls-min-version and --tls-max-version",
            _ => "the caller ended the handshake; its own log says why",
        };
        return new TlsRefusal(TlsRule.RemoteAlert, TlsAlerts.FromRemote(alert), "", fix);
    }

    /// <summary>Go lists every version up to the client's that it knows.</summary>
    private static string Versions(int clientVersion) => clientVersion switch
    {
        0x0301 => "301",
        0x0302 => "302 301",
        0x0303 => "303 302 301",
        0 => "",
        _ => $"{clientVersion:x}",
    };
}
