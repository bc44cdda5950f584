using Etcd.Foundation.Threading;
using Etcd.Grpc;
using Etcd.Grpc.Server;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Wire;
using Etcd.Server;

namespace Etcd.Api.Admission;

/// <summary>Where requests for many keys wait until there is memory for their answers. All other requests pass them (docs/limits.md#memory).</summary>
/// <param name="maxBytes">Of the lists that are answered at once.</param>
internal sealed class ListLane(IMember member, long maxBytes)
{
    /// <summary>Finding fewer keys takes well under a millisecond.</summary>
    private const int ManyKeys = 2000;

    /// <summary>A list that goes alone may take this many times the memory of all.</summary>
    private const int AloneFactor = 5;

    private readonly MemoryLine _line = new(maxBytes);

    /// <summary>Requests that wait for memory.</summary>
    public int Waiting => _line.Count;

    /// <returns>Null, at once, for a request that names few keys.</returns>
    /// <exception cref="RpcException">There will never be enough memory.</exception>
    public ValueTask<ListTurn?> EnterAsync(ServerCall call, RequestOpKind kind)
    {
        var size = new ListSize(member);
        RequestRanges.Walk(kind, call.Message.Span, ref size);
        if (size.Keys < ManyKeys)
            return default;
        if (size.Bytes / AloneFactor > maxBytes)
            throw new RpcException(size.Deletes ? EtcdError.DeletionTooLarge : EtcdError.AnswerTooLarge);
        return MemoryLine.IsLarge(size.Bytes) ? WaitAsync(size.Bytes, call.CancellationToken) : new(new ListTurn(_line, bytes: 0));
    }

    private async ValueTask<ListTurn?> WaitAsync(long bytes, CancellationToken cancellationToken)
    {
        await _line.EnterAsync(bytes, cancellationToken);
        return new ListTurn(_line, bytes);
    }

    private struct ListSize(IMember member) : IRangeVisitor
    {
        /// <summary>Keys that may be looked at.</summary>
        public long Keys { get; private set; }

        public long Bytes { get; private set; }

        public bool Deletes { get; private set; }

        public void Visit(in NamedRange range)
        {
            if (range.RangeEnd.IsEmpty)
                return;
            long keys = member.Kv.CountKeys(range.Key, range.RangeEnd, withDeleted: range.IsPast && range.MaxKeys >= ManyKeys);
            Keys += keys;
            Deletes |= range.IsDeleted && keys >= ManyKeys;
            Bytes += Math.Min(keys, range.MaxKeys) * range.BytesPerKey;
        }
    }
}

/// <summary>The memory that one list has been given. Thread-safe.</summary>
internal sealed class ListTurn(MemoryLine line, long bytes) : IDisposable
{
    private long _bytes = bytes;

    public bool HoldsOthersUp => _bytes > 0 && line.Count > 0;

    public void Dispose() => line.Leave(Interlocked.Exchange(ref _bytes, 0));
}
