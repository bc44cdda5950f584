using System.Diagnostics;
using Etcd.Http;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Requests;

namespace Etcd.Grpc.Server;

/// <summary>One request of a client, whatever its protocol: what the request pipeline and its listeners see.</summary>
public abstract class Call : IRequestSource
{
    private CallMemory? _memory;
    private long _startedAt;

    /// <summary>The path of its method, or of its HTTP route. Clients cannot invent one.</summary>
    public abstract string Route { get; }

    /// <summary>The client, as far as the transport knows it.</summary>
    public abstract ClientConnection Connection { get; }

    /// <summary>Fires when the client is gone, its deadline has passed or the call was aborted.</summary>
    public abstract CancellationToken CancellationToken { get; }

    /// <summary>The request message last read, not copied: valid until the next read or the end of the call. Empty in plain HTTP.</summary>
    public virtual ReadOnlyMemory<byte> Message => default;

    /// <summary>The kinds of credentials that can name its caller.</summary>
    public abstract Credentials Accepts { get; }

    /// <summary>Whether it may last for hours, so that its credentials can expire meanwhile.</summary>
    public abstract bool IsLasting { get; }

    /// <summary>Who makes it. Null without credentials, while authentication is off, and on routes that are open to anybody.</summary>
    public Caller? Caller { get; set; }

    public Requester Requester => new()
    {
        User = Caller?.Name,
        Proof = Caller?.ProofName,
        Address = Connection.Address,
        CertificateName = Connection.ClientCertificate is null ? null : Connection.CommonName,
        CertificateSerial = Connection.CertificateSerial,
        Via = Via,
    };

    public string? RecordedAs { get; set; }

    /// <summary>Of the store, as its response says; 0 if it says none.</summary>
    public long Revision { get; set; }

    /// <summary>Of a transaction that ran: whether it, and each nested one that ran, succeeded.</summary>
    public IReadOnlyList<bool>? Branches { get; set; }

    /// <summary>What it holds of the member's memory.</summary>
    public CallMemory Memory => _memory ??= new CallMemory(this);

    /// <summary>How many times its size a response takes in memory while it is sent.</summary>
    public virtual int ResponseCopies => 1;

    /// <summary>Bytes of the response messages that have been begun.</summary>
    public long ResponseBytes { get; protected set; }

    /// <summary>Set with a rejection: when the client may try again. Zero says nothing.</summary>
    public TimeSpan RetryAfter { get; set; }

    /// <summary>It goes through so many keys that it must leave the thread pool.</summary>
    public bool IsScan { get; set; }

    /// <summary>The counters of its method; null in plain HTTP.</summary>
    public MethodMetrics? Metrics { get; set; }

    /// <summary>Of its response in plain HTTP; null in the v3 API, which has a status of its own.</summary>
    public virtual int? HttpStatus => null;

    /// <summary>Whether it got as far as the pipeline.</summary>
    public bool HasStarted => _startedAt != 0;

    /// <summary>Time since then; zero before.</summary>
    public TimeSpan Elapsed => HasStarted ? Stopwatch.GetElapsedTime(_startedAt) : TimeSpan.Zero;

    /// <inheritdoc cref="Requester.Via"/>
    protected virtual string Via => "grpc";

    /// <summary>First value of a request header; null if absent.</summary>
    /// <param name="name">Lower case.</param>
    public abstract string? GetHeader(string name);

    /// <summary>Sends what was written and waits while the client is slower than we are.</summary>
    /// <exception cref="OperationCanceledException">The client is gone.</exception>
    public abstract ValueTask FlushAsync();

    /// <summary>Drops what the client has not read, and ends a flush that waits for it. Callable from any thread while the handler runs.</summary>
    public virtual void CutOff()
    {
    }

    public virtual void Start() => _startedAt = Stopwatch.GetTimestamp();

    /// <summary>The error after memory among the sessions was denied: that of the user's share, or else the usual one.</summary>
    public EtcdError WhyNoSession(EtcdError usual) => Connection.Sessions.Rejection is { } message ? usual with { Message = message } : usual;

    /// <summary>Gives back what <see cref="Memory"/> holds. Most calls never make one.</summary>
    public void ReleaseMemory() => _memory?.Release();

    /// <summary>Before the object serves another request.</summary>
    protected void Reset()
    {
        (_startedAt, Caller, ResponseBytes, RetryAfter, IsScan) = (0, null, 0, TimeSpan.Zero, false);
        (RecordedAs, Revision, Branches) = (null, 0, null);
    }
}
