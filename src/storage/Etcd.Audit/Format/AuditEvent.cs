using Etcd.Audit.Records;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Requests;

namespace Etcd.Audit.Format;

/// <summary>When in its life a request was recorded (docs/formats/audit.md#stages).</summary>
public enum Stage : byte
{
    /// <summary>With its result, by the member that took the call.</summary>
    Complete,

    /// <summary>Before it ran, in the blocking modes.</summary>
    Received,

    /// <summary>From its raft entry, for which no call of this member waited.</summary>
    Applied,

    /// <summary>From its raft entry, after a restart.</summary>
    Replayed,
}

/// <summary>What a line says, apart from its <see cref="Subject"/>.</summary>
public struct AuditEvent
{
    public long UtcTicks { get; set; }

    public Verb Verb { get; set; }

    public Requester Requester { get; set; }

    /// <summary>A text that this server wrote, with nothing of the request in it.</summary>
    public string? Error { get; set; }

    /// <summary>0 if it is not known. Of a v2 request, the v2 store's index.</summary>
    public long Revision { get; set; }

    /// <summary>Of its raft entry; 0 if it has none. Events with one are added in its order.</summary>
    public ulong Index { get; set; }

    /// <summary>Null if it is not known.</summary>
    public StatusCode? Result { get; set; }

    public Stage Stage { get; set; }

    /// <summary>Of a transaction that ran.</summary>
    public bool? Succeeded { get; set; }

    public bool IsRejected { get; set; }

    internal int Omitted { get; set; }

    internal long Deleted { get; set; }

    /// <summary>Sets the result. Other messages than etcd's own may quote the request, so they are dropped.</summary>
    public void End(StatusCode code, string? message)
    {
        Result = code;
        Error = message is not null
            && (message.StartsWith("etcdserver: ", StringComparison.Ordinal) || message.StartsWith("auth: ", StringComparison.Ordinal))
            ? message
            : null;
    }
}
