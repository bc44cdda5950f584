using Etcd.Audit.Format;
using Etcd.Audit.Records;
using Etcd.Audit.Writing;
using Etcd.Foundation.Metrics;
using Etcd.Grpc;
using Etcd.Grpc.Server;
using Etcd.Protocol.Errors;

namespace Etcd.Api.Records;

/// <summary>Gives the audit log the calls that have no line from their raft entry: reads, rejections, and writes whose outcome is
/// unknown.</summary>
internal sealed class CallAudit(AuditLog log, TimeProvider clock) : IRecordListener
{
    /// <summary>Anybody can send requests that are rejected, so these get less of the queue and of the disk.</summary>
    private const int RejectedBytes = 4 << 10, CallBytes = 64 << 10;

    public bool Blocks => log.Mode != AuditMode.Batch;

    public void Register(MetricRegistry registry)
    {
        registry.AddSampledCounter("etcd_audit_lines_total",
            "Lines that the member has written to its audit log.", () => log.Status.WrittenLines);
        registry.AddSampledCounter(
            "etcd_audit_lost_lines_total", "Lines that the audit log lacks; after a crash, an upper bound.", () => log.Status.LostLines);
        registry.AddSampledGauge(
            "etcd_audit_failing", "1 if the audit log cannot be written, 0 otherwise.", () => log.Status.Problem is null ? 0 : 1);
    }

    public void Recorded(in CallRecord record)
    {
        bool isRejected = record.IsRejected;
        if (ReferenceEquals(record.Call.RecordedAs, record.Verb.Name)
            || !log.Policy.MayRecord(record.Verb, record.Call.Caller?.Name, isRejected))
            return;
        AuditEvent happened = EventOf(record);
        happened.End(record.Code, record.Status.MessageForLogs);
        (happened.IsRejected, happened.Succeeded) = (isRejected, record.Call.Branches?[0]);
        happened.Revision = record.Verb == Verbs.Watch ? 0 : record.Call.Revision;
        log.Add(ref happened, record.ReadSubject(isRejected && record.Call.Caller is null ? RejectedBytes : MaxBytesOf(record.Verb)));
    }

    /// <summary>In the blocking modes: waits until the log's disk has the intent of a call that is about to run.</summary>
    /// <returns>Null if it may run.</returns>
    public ValueTask<EtcdError?> AnnounceAsync(Call call, Verb verb, IEnumerable<ReadOnlyMemory<byte>>? shown = null)
    {
        if (verb.Kind == VerbKind.Probe || !log.Policy.MayRecord(verb, call.Caller?.Name, isRejected: false))
            return default;
        var record = new CallRecord(call, verb, GrpcStatus.Ok) { Shown = shown };
        AuditEvent happened = EventOf(record) with { Stage = Stage.Received };
        return DecideAsync(log.AddDurablyAsync(ref happened, record.ReadSubject(log.MaxSubjectBytes)));
    }

    /// <summary>Records a stream that has begun to show keys. Its end, which has a line too, may be months away.</summary>
    public void RecordStart(Call call, Verb verb) => Recorded(new CallRecord(call, verb, GrpcStatus.Ok));

    /// <summary>Records a call by the keys that its response is about to show, in place of the line at its end.</summary>
    /// <returns>Null if it may show them.</returns>
    public async ValueTask<EtcdError?> RecordShownAsync(Call call, Verb verb, IReadOnlyList<ReadOnlyMemory<byte>> keys)
    {
        if (Blocks && await AnnounceAsync(call, verb, keys) is { } unrecorded)
            return unrecorded;
        Recorded(new CallRecord(call, verb, GrpcStatus.Ok) { Shown = keys });
        call.RecordedAs = verb.Name;
        return null;
    }

    private int MaxBytesOf(Verb verb) => verb.Kind == VerbKind.Change ? log.MaxSubjectBytes : Math.Min(CallBytes, log.MaxSubjectBytes);

    private AuditEvent EventOf(in CallRecord record) =>
        new() { UtcTicks = clock.GetUtcNow().UtcTicks, Verb = record.Verb, Requester = record.Requester };

    private async ValueTask<EtcdError?> DecideAsync(Task<bool> written) =>
        await written || log.Mode != AuditMode.BlockingStrict ? null : EtcdError.AuditUnavailable;
}
