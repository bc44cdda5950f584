using System.Globalization;
using System.Net;
using System.Security.Cryptography.X509Certificates;
using Etcd.Audit.Format;
using Etcd.Audit.Records;
using Etcd.Audit.Writing;
using Etcd.Certificates.Names;
using Etcd.Foundation.Logging;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Requests;

namespace Etcd.Server.Peers;

/// <summary>A request at the peer port that the audit log records.</summary>
/// <param name="Caller">Null on a unix socket.</param>
public sealed record PeerRequest(Verb Verb, IPEndPoint? Caller)
{
    /// <summary>Only one that was verified.</summary>
    public X509Certificate2? Certificate { get; init; }

    /// <summary>The member that it is about; empty and 0 if that is not known.</summary>
    public string Name { get; init; } = "";

    public ulong MemberId { get; init; }

    public IReadOnlyList<string> PeerUrls { get; init; } = [];
}

/// <summary>Writes the audit lines of the peer port, and logs what it rejects. Thread-safe.</summary>
/// <remarks>Anybody can cause a rejection, so only the first few of a minute get lines. The others are counted, and the counts are written
/// when the minute ends.</remarks>
/// <param name="audit">Null without an audit log.</param>
public sealed class PeerAudit(AuditLog? audit, TimeProvider clock, Logger log)
{
    private const int SubjectBytes = 2048, MaxRejections = 10, MaxRejectionsPerAddress = 3;

    private static readonly TimeSpan s_period = TimeSpan.FromMinutes(1);

    private readonly Lock _lock = new();
    private readonly List<(IPAddress? Caller, string Error)> _written = [];

    /// <summary>Callers that have no line in this period are counted together, without an address.</summary>
    private readonly Dictionary<(Verb Verb, IPAddress? Caller), long> _suppressed = [];
    private ITimer? _periodEnd;

    /// <summary>In the blocking modes of the audit log, puts the intent on disk.</summary>
    /// <returns>False if the request must not run, because the audit log is strict and cannot be written.</returns>
    public async Task<bool> AnnounceAsync(PeerRequest request)
    {
        if (audit is not { Mode: not AuditMode.Batch })
            return true;
        AuditEvent intent = EventOf(request.Verb, request.Caller?.ToString(), request.Certificate) with { Stage = Stage.Received };
        return await audit.AddDurablyAsync(ref intent, SubjectOf(request)) || audit.Mode != AuditMode.BlockingStrict;
    }

    /// <summary>Records a request that was admitted.</summary>
    public void Record(PeerRequest request, StatusCode result)
    {
        AuditEvent happened = EventOf(request.Verb, request.Caller?.ToString(), request.Certificate) with { Result = result };
        audit?.Add(ref happened, SubjectOf(request));
    }

    /// <param name="message">For the log.</param>
    public void Reject(PeerRequest request, string message, string error, string fix)
    {
        if (!TryTakeTurn(request, error))
            return;
        log.Warn(message, ("remote-addr", request.Caller?.ToString()), ("error", error), ("fix", fix));
        AddRejection(EventOf(request.Verb, request.Caller?.ToString(), request.Certificate), SubjectOf(request));
    }

    /// <summary>Ends the period, and writes its counts.</summary>
    public void Flush()
    {
        KeyValuePair<(Verb Verb, IPAddress? Caller), long>[] counts;
        lock (_lock)
        {
            counts = [.. _suppressed];
            _suppressed.Clear();
            _written.Clear();
            _periodEnd?.Dispose();
            _periodEnd = null;
        }
        foreach (((Verb verb, IPAddress? caller), long count) in counts)
        {
            log.Warn(
                "rejected further requests at the peer port",
                ("verb", verb.Name), ("remote-addr", caller?.ToString() ?? "others"), ("suppressed", count));
            Subject subject = SubjectOf(new PeerRequest(verb, null));
            subject.Add(Detail.Count, count.ToString(CultureInfo.InvariantCulture));
            AddRejection(EventOf(verb, caller?.ToString(), certificate: null), subject);
        }
    }

    private bool TryTakeTurn(PeerRequest request, string error)
    {
        IPAddress? caller = request.Caller?.Address;
        lock (_lock)
        {
            _periodEnd ??= clock.CreateTimer(_ => Flush(), null, s_period, Timeout.InfiniteTimeSpan);
            int own = _written.Count(line => Equals(line.Caller, caller));
            if (_written.Count < MaxRejections && own < MaxRejectionsPerAddress && !_written.Contains((caller, error)))
            {
                _written.Add((caller, error));
                return true;
            }
            (Verb, IPAddress?) key = (request.Verb, own > 0 ? caller : null);
            _suppressed[key] = _suppressed.GetValueOrDefault(key) + 1;
            return false;
        }
    }

    private void AddRejection(AuditEvent happened, Subject subject)
    {
        (happened.IsRejected, happened.Result) = (true, StatusCode.PermissionDenied);
        audit?.Add(ref happened, subject);
    }

    private AuditEvent EventOf(Verb verb, string? address, X509Certificate2? certificate) => new()
    {
        UtcTicks = clock.GetUtcNow().UtcTicks,
        Verb = verb,
        Requester = new Requester
        {
            Address = address,
            CertificateName = certificate is null ? null : CertificateNames.Of(certificate).CommonName,
            CertificateSerial = certificate?.SerialNumber is ['0', '0', _, ..] padded ? padded[2..] : certificate?.SerialNumber,
            Via = "peer",
        },
    };

    private static Subject SubjectOf(PeerRequest request)
    {
        var subject = new Subject();
        subject.Begin(SubjectBytes);
        if (request.Name.Length > 0)
            subject.Add(Detail.Name, request.Name);
        if (request.MemberId != 0)
            RequestReader.AddId(Detail.Member, request.MemberId, subject);
        if (request.PeerUrls.Count > 0)
            subject.Add(Detail.PeerUrls, string.Join(',', request.PeerUrls));
        return subject;
    }
}
