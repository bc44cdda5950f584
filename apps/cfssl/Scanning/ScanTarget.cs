using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Etcd.Certificates.Errors;
using Etcd.Certificates.Verifying;
using Etcd.Pki.Inspection;
using Etcd.Pki.Remote;

namespace Cfssl.Scanning;

/// <summary>A TLS server to look at.</summary>
/// <param name="host">As it was typed: <c>host</c> or <c>host:port</c>; port 443 unless said.</param>
/// <param name="address">Where to connect instead; null for the host's own addresses.</param>
/// <param name="roots">Whom to trust; null for the system's authorities.</param>
internal sealed class ScanTarget(string host, string? address, X509Certificate2Collection? roots)
{
    private readonly (string Name, int Port) _server = ServerCertificate.Split(host);
    private readonly CertificatePool? _trusted = roots is null ? null : new CertificatePool(roots);

    public async Task<ScanResult> LookUpAsync(CancellationToken cancellation)
    {
        try
        {
            return new ScanResult(ScanGrade.Good) { Lines = [.. (await Dns.GetHostAddressesAsync(_server.Name, cancellation)).Select(static found => found.ToString())] };
        }
        catch (SocketException)
        {
            return new ScanResult(ScanGrade.Bad, $"lookup {_server.Name}: no such host");
        }
    }

    public async Task<ScanResult> DialAsync(CancellationToken cancellation)
    {
        using var tcp = new TcpClient();
        return await TryConnectAsync(tcp, cancellation) ?? new ScanResult(ScanGrade.Good);
    }

    /// <summary>A handshake that verifies; a warning if the certificate does not verify.</summary>
    public async Task<ScanResult> HandshakeAsync(CancellationToken cancellation)
    {
        using var tcp = new TcpClient();
        if (await TryConnectAsync(tcp, cancellation) is { } failure)
            return failure;
        string complaint = "";
        await using var tls = new SslStream(tcp.GetStream());
        try
        {
            var options = new SslClientAuthenticationOptions
            {
                TargetHost = _server.Name,
                CertificateChainPolicy = ServerCertificateCheck.NoLookups,
                RemoteCertificateValidationCallback = (_, certificate, chain, _) =>
                {
                    complaint = ServerCertificateCheck.Problem(certificate, chain, _trusted, _server.Name) ?? "";
                    return true; // A scanner: what it thinks of the certificate is its result.
                },
            };
            await tls.AuthenticateAsClientAsync(options, cancellation);
        }
        catch (Exception error) when (error is AuthenticationException or IOException)
        {
            return new ScanResult(ScanGrade.Bad, error.GetBaseException().Message);
        }
        return complaint.Length == 0 ? new ScanResult(ScanGrade.Good) : new ScanResult(ScanGrade.Warning, complaint);
    }

    /// <summary>The certificates that the server shows, at every address it has or at the one that was given.</summary>
    /// <exception cref="PkiException">6000: no TLS server answered.</exception>
    public async Task<IReadOnlyList<IReadOnlyList<X509Certificate2>>> FetchChainsAsync(CancellationToken cancellation)
    {
        string?[] addresses = [address];
        if (address is null && !IPAddress.TryParse(_server.Name, out _) && (await LookUpAsync(cancellation)).Lines is { } found)
            addresses = [.. found];
        var chains = new List<IReadOnlyList<X509Certificate2>>();
        foreach (string? place in addresses)
            chains.Add(await ServerCertificate.FetchChainAsync(host, place, cancellation));
        return chains;
    }

    private async Task<ScanResult?> TryConnectAsync(TcpClient tcp, CancellationToken cancellation)
    {
        try
        {
            await tcp.ConnectAsync(address ?? _server.Name, _server.Port, cancellation);
            return null;
        }
        catch (SocketException error)
        {
            return new ScanResult(ScanGrade.Bad, DialFailure.Describe(address ?? _server.Name, _server.Port, error));
        }
    }
}
