using System.Globalization;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Etcd.Certificates.Errors;
using Etcd.Certificates.Names;
using Etcd.Certificates.Reading;
using Etcd.Certificates.Verifying;
using Etcd.Cryptography;
using Etcd.Foundation;
using Etcd.Foundation.Health;
using Etcd.Pki.Cluster;

namespace Etcd.Pki.Checking;

/// <summary>Talks to a running member and explains what happens.</summary>
internal sealed class EndpointCheck(
    string endpoint,
    FileCatalog catalog,
    IReadOnlyList<X509Certificate2> authorities,
    TimeProvider clock,
    Fixes fixes,
    PkiCheck.UserQuestion? findUser)
{
    private const int DefaultPort = 2379;

    private static readonly TimeSpan s_limit = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan s_clockTolerance = TimeSpan.FromMinutes(2);

    private readonly List<Finding> _findings = [];

    public async Task<IReadOnlyList<Finding>> RunAsync(CancellationToken cancellation)
    {
        if (!Uri.TryCreate(endpoint, UriKind.Absolute, out Uri? url) || url.Scheme is not ("http" or "https") || url.Host.Length == 0)
        {
            Add(Severity.Error, "is not the URL of a member", "write it like https://10.0.0.1:2379");
            return _findings;
        }
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        limit.CancelAfter(s_limit);
        string host = url.Host.Trim('[', ']');
        // Uri knows the ports of http and https; a client URL without a port means etcd's.
        int port = url.IsDefaultPort && !endpoint.TrimEnd('/').EndsWith($":{url.Port}", StringComparison.Ordinal) ? DefaultPort : url.Port;
        using var tcp = new TcpClient();
        try
        {
            await tcp.ConnectAsync(host, port, limit.Token);
        }
        catch (Exception error) when (error is SocketException || (error is OperationCanceledException && !cancellation.IsCancellationRequested))
        {
            string reason = error is SocketException socket ? socket.Message : "no answer within 5 s";
            Add(
                Severity.Error, $"cannot be reached: {reason}",
                ShellLine.Of($"is the member running, and does it listen there? On its machine: ss -ltnp | grep {port}"));
            return _findings;
        }
        if (url.Scheme == "http")
            await CheckClearTextAsync(tcp, limit.Token);
        else
            await CheckTlsAsync(tcp, host, limit.Token, cancellation);
        return _findings;
    }

    private async Task CheckClearTextAsync(TcpClient tcp, CancellationToken limit)
    {
        string? answer = await AskHealthAsync(tcp.GetStream(), limit);
        if (answer is null || !answer.StartsWith("HTTP/", StringComparison.Ordinal))
            Add(Severity.Error, "does not speak clear HTTP; it expects TLS", $"use https: {endpoint.Replace("http://", "https://", StringComparison.Ordinal)}");
        else
            Add(Severity.Warning, "speaks clear HTTP: certificates are not used, and anybody on the network path can read and change the traffic", "give the member --cert-file, --key-file and https URLs; etcdctl pki up writes all of it");
    }

    private async Task CheckTlsAsync(TcpClient tcp, string host, CancellationToken limit, CancellationToken cancellation)
    {
        EndPoint address = tcp.Client.RemoteEndPoint!;
        (LeafFile File, KeyFile Key)? identity = FindIdentity();
        SslStreamCertificateContext? context =
            identity is var (file, key) ? key.Key.CreateTlsContext(file.Certificate, [.. file.Intermediates]) : null;
        var shown = new List<byte[]>();
        bool isClientAsked = false;
        await using var tls = new SslStream(tcp.GetStream());
        try
        {
            var options = new SslClientAuthenticationOptions
            {
                TargetHost = host,
                CertificateChainPolicy = ServerCertificateCheck.NoLookups,
                ClientCertificateContext = context,
                // Accepts anything on purpose: what the server shows is judged below, with a sentence for each fault.
                RemoteCertificateValidationCallback = (_, certificate, chain, _) => Collect(shown, certificate, chain),
                // Without a context, it is called before the handshake, and again when the server asks for a certificate.
                LocalCertificateSelectionCallback = (_, _, _, remote, _) =>
                {
                    isClientAsked |= remote is not null;
                    return null!;
                },
            };
            WeakIdentity.Allow(options, identity is { } pair ? [pair.File.Certificate, .. pair.File.Intermediates] : []);
            await tls.AuthenticateAsClientAsync(options, limit);
        }
        catch (Exception error) when (error is AuthenticationException or IOException or OperationCanceledException)
        {
            if (shown.Count == 0)
            {
                await ReportNoTlsAsync((IPEndPoint)address, error);
                return;
            }
        }
        try
        {
            JudgeServer([.. shown.Select(static der => CertificateReader.ReadDer(der))], host);
        }
        catch (PkiException)
        {
            Add(Severity.Error, "shows a damaged certificate", "copy the member's certificate file again, byte for byte");
        }
        isClientAsked |= context is not null && (!tls.IsAuthenticated || tls.IsMutuallyAuthenticated);
        string? answer = tls.IsAuthenticated ? await AskHealthAsync(tls, limit) : null;
        if (answer is null)
            ReportRefusal(identity?.File, isClientAsked);
        else
            await ReportAnswerAsync(answer, identity, isClientAsked, cancellation);
    }

    // The pair to present: one whose key is here, rather a client's than another.
    private (LeafFile File, KeyFile Key)? FindIdentity()
    {
        foreach (LeafFile leaf in catalog.Leaves.OrderByDescending(static leaf => leaf.Role == EtcdRole.Client))
        {
            if (catalog.Keys.FirstOrDefault(key => key.Key.Matches(leaf.Certificate.PublicKey)) is { } key)
                return (leaf, key);
        }
        return null;
    }

    private static bool Collect(List<byte[]> shown, X509Certificate? certificate, X509Chain? chain)
    {
        if (certificate is null)
            return false;
        shown.Add(certificate.GetRawCertData());
        foreach (X509Certificate2 extra in chain?.ChainPolicy.ExtraStore ?? [])
            shown.Add(extra.RawData);
        return true;
    }

    private async Task ReportNoTlsAsync(IPEndPoint address, Exception error)
    {
        // A second connection tells whether the port speaks clear HTTP.
        using var tcp = new TcpClient();
        using var limit = new CancellationTokenSource(s_limit);
        try
        {
            await tcp.ConnectAsync(address, limit.Token);
            if ((await AskHealthAsync(tcp.GetStream(), limit.Token))?.StartsWith("HTTP/", StringComparison.Ordinal) == true)
            {
                Add(Severity.Error, "speaks clear HTTP, not TLS", $"the member listens with http:// there: give it https:// URLs and --cert-file, --key-file, or use {endpoint.Replace("https://", "http://", StringComparison.Ordinal)}");
                return;
            }
        }
        catch (Exception problem) when (problem is SocketException or OperationCanceledException)
        {
            // The first failure is the one to tell.
        }
        Add(
            Severity.Error, $"does not complete a TLS handshake: {(error.InnerException ?? error).Message}",
            "look at the member's log; its certificate or key may be unreadable"
                + (MlDsa.IsSupported ? "" : $". If it has ML-DSA: {MlDsa.Problem}"));
    }

    private void JudgeServer(List<X509Certificate2> seen, string host)
    {
        X509Certificate2 certificate = seen[0];
        DateTimeOffset now = clock.GetUtcNow();
        AlternativeNames names = AlternativeNames.Of(certificate);
        int before = _findings.Count;
        if (authorities.Count == 0)
            Add(Severity.Warning, $"shows a certificate from \"{SubjectName.FromDer(certificate.IssuerName)}\"; no CA file was given to check it with", "name the CA file too");
        else if (ChainVerifier.Verify(
            certificate.RawDataMemory, new CertificatePool(seen.Skip(1)), new CertificatePool(authorities), ChainVerifier.ServerUsage, host: null, now.UtcDateTime).Refusal is { Rule: not CertificateRule.Usage } refusal)
            Add(Severity.Error, DescribeDistrust(certificate, refusal, now), refusal.Rule == CertificateRule.NotYetValid
                ? "on both machines: timedatectl set-ntp true"
                : "trust the CA of the member's certificate (--cacert), or give the member a certificate of yours");
        if (!names.Covers(host))
        {
            string valid = string.Join(", ", names.Addresses.Select(static address => address.ToString()).Concat(names.Dns));
            Add(Severity.Error, $"shows a certificate for {(valid.Length > 0 ? valid : "no names at all")}, not for {host}: clients that call it so will refuse it", fixes.Reissue("server.pem", certificate, EtcdRole.Server, [host]));
        }
        if (CertificateUsage.Missing(certificate, EtcdRole.Server).Contains("server auth", StringComparer.Ordinal))
            Add(Severity.Error, "shows a certificate without the usage \"server auth\"", fixes.Reissue("server.pem", certificate, EtcdRole.Server, []));
        if (_findings.Count == before)
            Add(Severity.Ok, $"shows a certificate for {host}, good until {certificate.NotAfter.ToUniversalTime():yyyy-MM-dd}", "");
    }

    private static string DescribeDistrust(X509Certificate2 certificate, CertificateRefusal refusal, DateTimeOffset now)
    {
        DateTime end = certificate.NotAfter.ToUniversalTime();
        DateTime start = certificate.NotBefore.ToUniversalTime();
        if (now.UtcDateTime > end)
            return $"shows a certificate that expired on {end:yyyy-MM-dd HH:mm:ss} UTC";
        if (now.UtcDateTime < start)
            return $"shows a certificate that is not valid before {start:yyyy-MM-dd HH:mm:ss} UTC; one of the two clocks is wrong";
        if (refusal.Rule is CertificateRule.Expired or CertificateRule.NotYetValid)
            return "shows a certificate from a CA that is itself expired or not yet valid";
        return CertificateSignature.IsSelfSigned(certificate)
            ? "shows a self-signed certificate (as --auto-tls makes them), which no CA vouches for"
            : $"shows a certificate from \"{SubjectName.FromDer(certificate.IssuerName)}\" that the given CAs do not vouch for: {refusal.Message}";
    }

    private void ReportRefusal(LeafFile? identity, bool isClientAsked)
    {
        if (identity is null)
        {
            Add(Severity.Error, isClientAsked ? "demands a client certificate, and none was given" : "ends the connection after the handshake, as a member does that demands a client certificate", "name a client certificate and its key too (etcdctl: --cert, --key)");
            return;
        }
        IReadOnlyList<string> missing = CertificateUsage.Missing(identity.Certificate, EtcdRole.Client);
        string reason = missing.Count > 0 ? $"it lacks the usage \"{missing[0]}\""
            : "it is revoked or its client removed, it is not from the CA that the member trusts (--trusted-ca-file), "
                + "or the member's clock disagrees with its dates";
        // Members accept no certificate that was signed by hand.
        string fix = Fixes.ManagedRenewal(identity.Certificate, expired: true) is null
            ? fixes.Reissue(identity.Path, identity.Certificate, EtcdRole.Client, [])
            : "as root, run etcdctl doctor: it says whether this certificate or that member is out of date";
        Add(Severity.Error, $"refuses the client certificate {identity.Path}: {reason}", fix);
    }

    private async Task ReportAnswerAsync(string answer, (LeafFile File, KeyFile Key)? identity, bool isClientAsked, CancellationToken cancellation)
    {
        Add(Severity.Ok, identity is { } pair && isClientAsked ? $"accepts {pair.File.Path}" : "answers", "");
        CheckClock(answer);
        if (identity is not { } known || !isClientAsked || findUser is null)
            return;
        string commonName = SubjectName.FromDer(known.File.Certificate.SubjectName).CommonName;
        string? complaint = await findUser(endpoint, known.File.Path, known.Key.Path, catalog.Authorities.FirstOrDefault()?.Path, commonName, cancellation);
        if (complaint is null)
            return;
        if (commonName.Length == 0)
        {
            Add(Severity.Warning, "authentication is on, and the certificate has no common name: only callers with a password get in",
                "that is right for a proxy; for another client, use a certificate whose common name is a user");
            return;
        }
        Add(Severity.Error, complaint, $"{Fixes.AddUser(commonName)}, or use a certificate whose common name is a user");
    }

    private void CheckClock(string answer)
    {
        string? line = answer.Split("\r\n").FirstOrDefault(static line => line.StartsWith("Date:", StringComparison.OrdinalIgnoreCase));
        if (line is null || !DateTimeOffset.TryParseExact(line["Date:".Length..].Trim(), "R", CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out DateTimeOffset theirs))
            return;
        TimeSpan difference = theirs - clock.GetUtcNow();
        if (difference.Duration() > s_clockTolerance)
            Add(Severity.Warning, $"has a clock that is {(int)difference.Duration().TotalSeconds} s {(difference > TimeSpan.Zero ? "ahead of" : "behind")} this machine's; certificates may be valid for one and not for the other", "timedatectl set-ntp true, on both");
    }

    // The head of the answer to GET /health; null if the other side hangs up instead.
    private static async Task<string?> AskHealthAsync(Stream stream, CancellationToken limit)
    {
        byte[] buffer = new byte[4096];
        try
        {
            await stream.WriteAsync("GET /health HTTP/1.1\r\nHost: etcd\r\nConnection: close\r\n\r\n"u8.ToArray(), limit);
            int count = await stream.ReadAsync(buffer, limit);
            return count == 0 ? null : Encoding.Latin1.GetString(buffer, 0, count);
        }
        catch (Exception error) when (error is IOException or OperationCanceledException)
        {
            return null;
        }
    }

    private void Add(Severity level, string text, string fix) => _findings.Add(new Finding(level, endpoint, text, fix));
}
