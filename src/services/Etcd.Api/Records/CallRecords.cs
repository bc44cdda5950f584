using System.Collections.Frozen;
using Etcd.Api.Pipeline;
using Etcd.Audit.Records;
using Etcd.Grpc;
using Etcd.Grpc.Server;
using Etcd.Protocol.Errors;

namespace Etcd.Api.Records;

/// <summary>Makes a <see cref="CallRecord"/> of every call, once somebody listens.</summary>
public sealed class CallRecords(CallRecorder recorder) : ICallListener
{
    private FrozenDictionary<string, Rpc> _methods = FrozenDictionary<string, Rpc>.Empty;
    private IRecordListener[] _listeners = [];

    /// <summary>Null without an audit log.</summary>
    internal CallAudit? Audit { get; set; }

    /// <summary>Set in the blocking modes of the audit log.</summary>
    internal CallAudit? Blocking { get; set; }

    /// <summary>Before the server starts.</summary>
    public void Add(IRecordListener listener)
    {
        if (_listeners.Length == 0)
            recorder.Add(this);
        _listeners = [.. _listeners, listener];
    }

    void ICallListener.Ended(Call call, GrpcStatus status)
    {
        if (call is not HttpCall { HasCarriedCall: true })
            Record(call, VerbOf(call), status);
    }

    /// <summary>The gate rejects calls before the pipeline has seen their route.</summary>
    internal void Know(IEnumerable<Rpc> methods) => _methods = methods.ToFrozenDictionary(static rpc => rpc.Path, StringComparer.Ordinal);

    /// <inheritdoc cref="CallAudit.AnnounceAsync"/>
    internal ValueTask<EtcdError?> AnnounceAsync(Call call, Verb verb) => Blocking?.AnnounceAsync(call, verb) ?? default;

    /// <summary>Also for one message of a stream, while it is <see cref="Call.Message"/>.</summary>
    internal void Record(Call call, Verb verb, GrpcStatus status)
    {
        var record = new CallRecord(call, verb, status);
        foreach (IRecordListener listener in _listeners)
            listener.Recorded(record);
    }

    private Verb VerbOf(Call call) => (call is PlainCall plain ? plain.Served : _methods[call.Route]).VerbFor(call);
}
