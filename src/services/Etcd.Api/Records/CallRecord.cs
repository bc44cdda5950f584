using Etcd.Api.Pipeline;
using Etcd.Audit.Records;
using Etcd.Grpc;
using Etcd.Grpc.Server;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Requests;

namespace Etcd.Api.Records;

/// <summary>Is told what each call did, on any route.</summary>
public interface IRecordListener
{
    /// <summary>Any thread. Must be fast, not block and not throw. Only strings may be kept.</summary>
    void Recorded(in CallRecord record);
}

/// <summary>Who did what in one call, or in one create request of a watch stream, and how that ended. Nothing is computed before it is
/// read.</summary>
public readonly ref struct CallRecord(Call call, Verb verb, GrpcStatus status)
{
    [ThreadStatic]
    private static Subject? s_subject;

    public Call Call => call;

    public Verb Verb => verb;

    public GrpcStatus Status => status;

    public Requester Requester => call.Requester;

    /// <summary>Keys that its response shows, although its request does not name them.</summary>
    internal IEnumerable<ReadOnlyMemory<byte>>? Shown { get; init; }

    /// <summary>In plain HTTP, the nearest to its status.</summary>
    public StatusCode Code => status.IsOk && call.HttpStatus is { } sent ? HttpResults.CodeOf(sent) : status.Code;

    /// <summary>It failed, and not because its client left or a key or revision was not there. A health check that fails has
    /// answered.</summary>
    public bool IsRejected =>
        Code is not (StatusCode.Ok or StatusCode.Canceled or StatusCode.DeadlineExceeded or StatusCode.NotFound or StatusCode.OutOfRange)
        && verb != Verbs.Health && status != EtcdError.Stopped;

    /// <summary>Its keys, ranges and details; valid until this thread reads the next.</summary>
    /// <param name="maxBytes">Keys after so many bytes are only counted.</param>
    public Subject ReadSubject(int maxBytes)
    {
        Subject subject = s_subject ??= new Subject();
        subject.Begin(maxBytes);
        if (call is PlainCall plain)
            plain.Describe(subject);
        else if (!call.Message.IsEmpty || verb == Verbs.ElectionGet) // The election without a name has all keys under "/".
            RequestReader.Read(verb, call.Message.Span, call.Branches, subject);
        foreach (ReadOnlyMemory<byte> key in Shown ?? [])
            subject.Add(KeyUse.Get, key.Span);
        return subject;
    }
}
