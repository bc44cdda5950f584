using Etcd.Certificates.Errors;

namespace Cfssl.Scanning;

/// <summary>One question about a TLS server.</summary>
/// <param name="Ask">Answers with a grade; may throw <see cref="PkiException"/>, which counts as bad.</param>
internal sealed record Scanner(string Family, string Name, string Description, Func<ScanTarget, DateTimeOffset, CancellationToken, Task<ScanResult>> Ask)
{
    /// <summary>The families, by name.</summary>
    public static IReadOnlyList<(string Name, string Description)> Families { get; } =
    [
        ("Connectivity", "Scans for basic connectivity with the host through DNS and TCP/TLS dials"),
        ("PKI", "Scans for the Public Key Infrastructure"),
    ];

    // Compat: the original asks more: CloudFlare, unknown intermediates, cipher suites, curves, signature algorithms, session tickets. Which of
    // those a handshake offers is the system's OpenSSL's decision here and not ours, so the answers would describe this machine.
    /// <summary>By family and name.</summary>
    public static IReadOnlyList<Scanner> All { get; } =
    [
        new("Connectivity", "DNSLookup", "Host can be resolved through DNS", static (target, _, cancellation) => target.LookUpAsync(cancellation)),
        new("Connectivity", "TCPDial", "Host accepts TCP connection", static (target, _, cancellation) => target.DialAsync(cancellation)),
        new("Connectivity", "TLSDial", "Host can perform TLS handshake", static (target, _, cancellation) => target.HandshakeAsync(cancellation)),
        new("PKI", "ChainExpiration", "Host's chain hasn't expired and won't expire in the next 30 days",
            static async (target, now, cancellation) => ChainScan.Expiration((await target.FetchChainsAsync(cancellation))[0], now)),
        new("PKI", "ChainValidation", "All certificates in host's chain are valid",
            static async (target, _, cancellation) => ChainScan.Validation((await target.FetchChainsAsync(cancellation))[0])),
        new("PKI", "MultipleCerts", "Host serves same certificate chain across all IPs",
            static async (target, _, cancellation) => ChainScan.Sameness(await target.FetchChainsAsync(cancellation))),
    ];

    public async Task<ScanResult> RunAsync(ScanTarget target, DateTimeOffset now, CancellationToken cancellation)
    {
        try
        {
            return await Ask(target, now, cancellation);
        }
        catch (PkiException error)
        {
            return new ScanResult(ScanGrade.Bad, error.Message);
        }
    }
}
