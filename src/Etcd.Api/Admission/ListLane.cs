using Etcd.Foundation.Threading;
using Etcd.Grpc;
using Etcd.Grpc.Server;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Wire;
using Etcd.Server;

namespace Etcd.Api.Admission;

/// <summary>Where requests for many keys wait until there is memory for their answers. All other requests pass them (docs/limits.md#memory).</summary>
/// <param name="maxBytes">Of the lists that are answered at once.</param>
internal sealed class ListLane(IMember member, long maxBytes, TimeProvider clock)
{
    /// <summary>Finding fewer keys takes well under a millisecond.</summary>
    private const int ManyKeys = 2000;

    /// <summary>A list that goes alone may take this many times the memory of all.</summary>
    private const int AloneFactor = 5;

    /// <summary>A list of up to this size takes less than its call does anyway.</summary>
    private const int TinyBytes = 2048;

    // Short lists and pages do not wait behind long lists.
    private readonly MemoryLine _line = new(maxBytes), _short = new(maxBytes / 4, TinyBytes);

    /// <summary>Requests that wait for memory.</summary>
    public int Waiting => _line.Count + _short.Count;

    /// <param name="isLong">Finding its keys takes a while.</param>
    /// <exception cref="RpcException">There will never be enough memory.</exception>
    public ValueTask<MemoryTurn> EnterAsync(ServerCall call, RequestOpKind kind, out bool isLong)
    {
        var size = new ListSize(member);
        RequestRanges.Walk(kind, call.Message.Span, ref size);
        isLong = size.Keys >= ManyKeys;
        if (isLong && size.Bytes / AloneFactor > maxBytes)
            throw new RpcException(size.Deletes ? EtcdError.DeletionTooLarge : EtcdError.AnswerTooLarge);
        return (isLong && MemoryLine.IsLarge(size.Bytes) ? _line : _short).TakeTurnAsync(size.Bytes, call.CancellationToken);
    }

    /// <summary>For a list that is in memory as a whole until its client has taken it.</summary>
    public async ValueTask<GrpcStatus> AnswerWholeAsync(ServerCall call, long bytes, Func<ValueTask<GrpcStatus>> answer)
    {
        if (!MemoryLine.IsLarge(bytes))
            return await answer();
        using MemoryTurn turn = await _line.TakeTurnAsync(bytes, call.CancellationToken);
        await ScanThreads.Enter(call.CancellationToken);
        GrpcStatus status = await answer();
        return status.IsOk ? await turn.WaitForClientAsync(SendAsync, clock, CancellationToken.None) : status;

        async ValueTask<GrpcStatus> SendAsync(CancellationToken tooSlow)
        {
            await using CancellationTokenRegistration cutOff = tooSlow.Register(call.CutOff);
            await call.FlushAsync();
            return GrpcStatus.Ok;
        }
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
