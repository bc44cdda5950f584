using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Etcd.Certificates.Errors;
using Etcd.Certificates.Names;
using Etcd.Certificates.Verifying;
using Etcd.Client;
using Etcd.Doctor.Facts;
using Etcd.Networking;
using Etcd.Networking.Dialling;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Monitoring;

namespace Etcd.Doctor.Reading;

/// <summary>Asks members what they tell everybody over HTTP: <c>/metrics</c> and <c>/debug/vars</c>. Members in Go have the same.</summary>
/// <remarks>Thread-safe. Over HTTP it sends no token or password.</remarks>
public sealed class MemberReader : IDisposable
{
    internal const string Refused = "connection refused", AnotherMember = "another member answers there", TimedOut = "no answer within";

    // Ours are 60 KB, and those of a member with many clients a few hundred.
    private const int MostBytes = 16 << 20;
    private const int LongestVersion = 40;

    private readonly HttpClient _http;
    private readonly TimeProvider _clock;
    private readonly TimeSpan _patience;
    private readonly Dictionary<string, CertificateFacts> _shown = new(StringComparer.Ordinal);

    /// <param name="tls">For <c>https</c> members; null: the authorities that this machine trusts.</param>
    /// <param name="patience">A member that needs longer counts as one that does not answer.</param>
    /// <param name="proxy">The one that the gRPC calls go through; null: none.</param>
    public MemberReader(SslClientAuthenticationOptions? tls, TimeSpan patience, TimeProvider clock, IWebProxy? proxy = null)
    {
        (_clock, _patience) = (clock, patience);
        var handler = new SocketsHttpHandler
        {
            ConnectCallback = new Dialer { Proxy = proxy }.OpenAsync,
            UseCookies = false,
            AllowAutoRedirect = false,
            UseProxy = false,
            PooledConnectionLifetime = TimeSpan.FromMinutes(5),
            SslOptions = Remembering(tls ?? ServerCertificateCheck.DefaultOptions()),
        };
        _http = new HttpClient(handler) { Timeout = Timeout.InfiniteTimeSpan, MaxResponseContentBufferSize = MostBytes };
    }

    /// <summary>Members first repeat the health checks that they run only from time to time. For a reader who asks once.</summary>
    public bool RefreshesChecks { get; init; }

    /// <summary>Calls <c>monitorpb.Monitor/Metrics</c> at an endpoint that serves no metrics over HTTP. It returns null if it has no
    /// right to.</summary>
    public Func<string, MetricsRequest, CancellationToken, Task<MetricsResponse?>>? AskOverGrpc { get; init; }

    private string Silence => $"{TimedOut} {_patience.TotalSeconds:0} s";

    /// <summary>Completes what is known of a member with what it says. Never throws for a member's faults: they are its <see cref="MemberFacts.Problem"/>.</summary>
    /// <param name="known">With its endpoint, a URL.</param>
    public async Task<MemberFacts> ReadAsync(MemberFacts known, CancellationToken cancellationToken)
    {
        MemberFacts facts = await ReadPagesAsync(known with { WhyUnseen = null }, cancellationToken);
        // Only a caller whom the member knows gets the causes, and a password goes only over gRPC.
        if (AskOverGrpc is not null && facts.Metrics.All("etcd_health_problem_info").Count > 0
            && facts.Metrics.All("etcd_health_problem_detail_info").Count == 0)
        {
            return await ReadOverGrpcAsync(facts, cancellationToken) is { Problem: null, WhyUnseen: null } detailed ? detailed : facts;
        }
        bool isFinal = !facts.Metrics.IsEmpty || facts.Problem == Refused || facts.Problem == Silence || facts.IsAnother || facts.FailsTls;
        return isFinal || !known.HasStarted || AskOverGrpc is null ? facts : await ReadOverGrpcAsync(facts, cancellationToken);
    }

    /// <summary>What a member says about raft alone, which is a small answer.</summary>
    /// <returns>Null if it does not answer in time, or not with that.</returns>
    public async Task<RaftFacts?> ReadRaftAsync(MemberFacts member, TimeSpan patience, CancellationToken cancellationToken)
    {
        if (!Uri.TryCreate(member.Endpoint, UriKind.Absolute, out Uri? url) || url.Scheme is not ("http" or "https"))
            return null;
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        limit.CancelAfter(patience);
        try
        {
            return await ReadRaftAsync(url, limit.Token) is { } raft && raft.Id == member.Id ? raft : null;
        }
        catch (Exception problem) when (problem is HttpRequestException or IOException || (problem is OperationCanceledException && !cancellationToken.IsCancellationRequested))
        {
            return null;
        }
    }

    /// <summary>One page of a member that answers.</summary>
    /// <returns>Null if it does not respond in time.</returns>
    internal async Task<(HttpStatusCode Status, byte[] Body)?> GetAsync(
        MemberFacts member, string path, CancellationToken cancellationToken)
    {
        if (!Uri.TryCreate(member.Endpoint, UriKind.Absolute, out Uri? url) || url.Scheme is not ("http" or "https"))
            return null;
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        limit.CancelAfter(_patience);
        try
        {
            using HttpResponseMessage response = await _http.GetAsync(new Uri(url, path), limit.Token);
            return (response.StatusCode, await response.Content.ReadAsByteArrayAsync(limit.Token));
        }
        catch (Exception problem) when (problem is HttpRequestException or IOException or OperationCanceledException)
        {
            cancellationToken.ThrowIfCancellationRequested();
            return null;
        }
    }

    public void Dispose() => _http.Dispose();

    /// <summary>What a member's metrics say about it.</summary>
    public static MemberFacts With(MemberFacts known, MetricSamples metrics) => metrics.IsEmpty ? known : known with
    {
        Metrics = metrics,
        Id = known.Id != 0 ? known.Id : RaftFacts.Hex(metrics.Label("etcd_server_id", "server_id")),
        Version = string.Concat(metrics.Label("etcd_server_version", "server_version").Take(LongestVersion)),
        IsLearner = known.IsLearner || metrics.Sum("etcd_server_is_learner") > 0,
        CommittedIndex = (ulong)Math.Max(0, metrics.Sum("etcd_server_proposals_committed_total")),
        AppliedIndex = (ulong)Math.Max(0, metrics.Sum("etcd_server_proposals_applied_total")),
        DatabaseBytes = Bytes(metrics, "etcd_mvcc_db_total_size_in_bytes"),
        DatabaseInUseBytes = Bytes(metrics, "etcd_mvcc_db_total_size_in_use_in_bytes"),
        QuotaBytes = Bytes(metrics, "etcd_server_quota_backend_bytes"),
    };

    private async Task<MemberFacts> ReadPagesAsync(MemberFacts known, CancellationToken cancellationToken)
    {
        if (!Uri.TryCreate(known.Endpoint, UriKind.Absolute, out Uri? url) || url.Scheme is not ("http" or "https"))
            return known;
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        limit.CancelAfter(_patience);
        try
        {
            using HttpResponseMessage metrics =
                await _http.GetAsync(new Uri(url, RefreshesChecks ? "/metrics?refresh" : "/metrics"), limit.Token);
            TimeSpan? ahead = metrics.Headers.Date - _clock.GetUtcNow();
            byte[] text = metrics.IsSuccessStatusCode ? await metrics.Content.ReadAsByteArrayAsync(limit.Token) : [];
            MemberFacts facts = With(known, MetricSamples.Parse(text));
            if (RaftFacts.Hex(facts.Metrics.Label("etcd_server_id", "server_id")) is not 0 and var claimed && claimed != facts.Id)
                return known with { Problem = $"{AnotherMember}, with the ID {claimed:x}" };
            if (await ReadRaftAsync(url, limit.Token) is { } raft)
                facts = facts with { Id = facts.Id != 0 ? facts.Id : raft.Id, Term = raft.Term, LeaderId = raft.LeaderId };
            return facts with { ClockAhead = ahead, Certificate = CertificateOf(url) };
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            return known with { Problem = Silence, Certificate = CertificateOf(url) };
        }
        catch (Exception problem) when (problem is HttpRequestException or IOException)
        {
            return known with { Problem = Describe(problem), Certificate = CertificateOf(url) };
        }
    }

    private async Task<MemberFacts> ReadOverGrpcAsync(MemberFacts known, CancellationToken cancellationToken)
    {
        try
        {
            if (await AskOverGrpc!(known.Endpoint, new MetricsRequest { Refresh = RefreshesChecks }, cancellationToken) is not { } reply)
                return known with { Problem = null, WhyUnseen = MemberCall.NeedsRoot };
            if (known.Id != 0 && reply.Header.MemberId != known.Id)
                return known with { Problem = $"{AnotherMember}, with the ID {reply.Header.MemberId:x}" };
            return With(known, MetricSamples.Parse(reply.Text.Span)) with
            {
                Problem = null,
                Term = reply.Header.RaftTerm,
                LeaderId = reply.Leader,
                ClockAhead = DateTimeOffset.FromUnixTimeMilliseconds(reply.Now) - _clock.GetUtcNow(),
            };
        }
        catch (EtcdClientException failure)
        {
            string? why = MemberCall.IsDenial(failure) ? MemberCall.NeedsRoot
                : failure.Code == StatusCode.Unimplemented ? "Go's etcd cannot send them"
                : null;
            return known with { Problem = why is null ? failure.Cause : null, WhyUnseen = why ?? failure.Cause };
        }
        catch (FormatException malformed)
        {
            return known with { Problem = malformed.Message };
        }
    }

    private async Task<RaftFacts?> ReadRaftAsync(Uri url, CancellationToken cancellationToken)
    {
        using HttpResponseMessage answer = await _http.GetAsync(new Uri(url, "/debug/vars"), cancellationToken);
        return answer.IsSuccessStatusCode ? RaftFacts.Parse(await answer.Content.ReadAsByteArrayAsync(cancellationToken)) : null;
    }

    /// <summary>The same settings, with a note of every certificate that a server shows, also of those that are refused.</summary>
    private SslClientAuthenticationOptions Remembering(SslClientAuthenticationOptions tls)
    {
        RemoteCertificateValidationCallback? check = tls.RemoteCertificateValidationCallback;
        return new SslClientAuthenticationOptions
        {
            TargetHost = tls.TargetHost,
            ClientCertificateContext = tls.ClientCertificateContext,
            ClientCertificates = tls.ClientCertificates,
            LocalCertificateSelectionCallback = tls.LocalCertificateSelectionCallback,
            CertificateChainPolicy = tls.CertificateChainPolicy,
            CipherSuitesPolicy = tls.CipherSuitesPolicy,
            EncryptionPolicy = tls.EncryptionPolicy,
            EnabledSslProtocols = tls.EnabledSslProtocols,
            RemoteCertificateValidationCallback = (sender, certificate, chain, errors) =>
            {
                if (certificate is X509Certificate2 shown && sender is SslStream stream)
                {
                    string name = DistinguishedNames.CommonNameOf(shown.SubjectName.RawData) is [_, ..] common ? common : shown.Subject;
                    var facts = new CertificateFacts("client own", name, new DateTimeOffset(shown.NotAfter))
                    {
                        IsGenerated = ListenerProbe.IsGenerated(shown),
                        Hosts = HostsOf(shown),
                    };
                    lock (_shown)
                        _shown[stream.TargetHostName] = facts;
                }
                return check?.Invoke(sender, certificate, chain, errors) ?? errors == SslPolicyErrors.None;
            },
        };
    }

    private static string[] HostsOf(X509Certificate2 certificate)
    {
        try
        {
            return [.. AlternativeNames.Of(certificate).ToHosts()];
        }
        catch (PkiException)
        {
            return []; // The verification names what is wrong with them.
        }
    }

    private CertificateFacts? CertificateOf(Uri url)
    {
        lock (_shown)
            return url.Scheme == Uri.UriSchemeHttps ? _shown.GetValueOrDefault(url.IdnHost) : null;
    }

    internal static string Describe(Exception problem)
    {
        if (TlsAlerts.In(problem) is { } alert)
            return alert;
        for (Exception? cause = problem; cause is not null; cause = cause.InnerException)
        {
            switch (cause)
            {
                case AuthenticationException handshake:
                    return handshake.InnerException?.Message ?? handshake.Message;
                case SocketException { SocketErrorCode: SocketError.ConnectionRefused }:
                    return Refused;
                case SocketException socket:
                    return socket.Message;
            }
        }
        return problem.Message;
    }

    private static long Bytes(MetricSamples metrics, string name) => (long)Math.Clamp(metrics.Sum(name), 0, long.MaxValue / 2);
}
