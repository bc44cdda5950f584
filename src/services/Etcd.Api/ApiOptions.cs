using System.Security.Cryptography.X509Certificates;
using Etcd.Enrollment.Authority;
using Etcd.Enrollment.Joining;
using Etcd.Foundation.FailPoints;
using Etcd.Foundation.Logging;
using Etcd.Protocol.Security;

namespace Etcd.Api;

/// <summary>What the API serves, to whom, and the limits that it checks before it proposes anything.</summary>
/// <remarks>Flags put their values here directly (<c>ServerOptions.Api</c> of Etcd.Hosting).</remarks>
public sealed record ApiOptions
{
    /// <summary><c>--max-txn-ops</c>.</summary>
    public int MaxTxnOps { get; set; } = 128;

    /// <summary><c>--max-request-bytes</c>: decides how watch responses are split and how large RangeStream chunks grow.</summary>
    public int MaxRequestBytes { get; set; } = 1_572_864;

    /// <summary>Watch responses above this size are split for clients that allow it: the largest request, and 512 KiB for gRPC's own bytes.</summary>
    public long WatchFragmentBytes => (long)MaxRequestBytes + Limit.Of(512 << 10, least: 1);

    /// <summary><c>--watch-progress-notify-interval</c>.</summary>
    public TimeSpan WatchProgressInterval { get; set; } = TimeSpan.FromMinutes(10);

    /// <summary><c>--election-timeout</c>: streams that want a leader wait three of them for one.</summary>
    public TimeSpan ElectionTimeout { get; set; } = TimeSpan.FromSeconds(1);

    /// <summary><c>--warning-apply-duration</c>: slower reads are logged.</summary>
    public TimeSpan SlowRead { get; set; } = TimeSpan.FromMilliseconds(100);

    /// <summary>Gets the log lines of the API.</summary>
    public Logger Log { get; init; } = Logger.None;

    /// <summary><c>--host-whitelist</c>: names a clear-text HTTP request may use for this server; <c>*</c> for any. If it is empty, only
    /// browsers are limited, to addresses and <see cref="OwnHostNames"/>.</summary>
    public IReadOnlyCollection<string> HostWhitelist { get; set; } = [];

    /// <summary>The host names in the member's client URLs.</summary>
    public IReadOnlyCollection<string> OwnHostNames { get; init; } = [];

    /// <summary><c>--cors</c>: other origins that browsers may come from; <c>*</c> for any.</summary>
    public IReadOnlyCollection<string> CorsOrigins { get; set; } = [];

    /// <summary><c>--enable-v2</c>.</summary>
    public bool EnableV2 { get; set; } = true;

    /// <summary>The operator has set <c>--enable-v2</c>, so v2 keys stay open under v3's authentication, as in Go's etcd.</summary>
    public bool IsV2Explicit { get; init; }

    /// <summary><c>--auth-legacy-clients</c>.</summary>
    public bool AdmitsLegacyClients { get; set; }

    /// <summary><c>--serve-before-ready</c>.</summary>
    public bool ServesBeforeReady { get; set; }

    /// <summary><c>--enable-grpc-gateway</c>.</summary>
    public bool EnableGateway { get; set; } = true;

    /// <summary><c>--enable-pprof</c>.</summary>
    public bool EnableProfiles { get; set; }

    /// <summary>Null without <c>--ca-dir</c>.</summary>
    public Inviter? Inviter { get; init; }

    /// <summary>How the process was started, as <c>/debug/vars</c> shows it: without secrets.</summary>
    public IReadOnlyList<string> CommandLine { get; init; } = [];

    /// <summary>Completes the member's security facts with its listeners, certificates and files.</summary>
    public Action<SecurityFactsResponse> AddHostFacts { get; init; } = static _ => { };

    /// <summary>Null without <c>--ca-dir</c>.</summary>
    public CertificateServices? Certificates { get; init; }

    /// <summary>Says why the certificate of an open connection has expired or was revoked; null if it is still valid.</summary>
    public Func<X509Certificate2, string?>? WhyCertificateEnded { get; init; }

    /// <summary>The member runs with <c>--ca-dir</c>, which no unit file of Go's etcd has.</summary>
    public bool IsManaged => Certificates is not null;

    /// <summary>The listeners of <c>--listen-client-http-urls</c>.</summary>
    public IReadOnlyList<string> HttpUrls { get; init; } = [];

    /// <summary>Further lines of <c>/readyz?verbose</c>, about what will go wrong soon. They do not make it fail.</summary>
    public Func<IReadOnlyList<string>> Forecast { get; init; } = static () => [];
}
