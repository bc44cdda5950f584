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

    /// <summary>The same for a deletion together with the data, which keeps the deleted keys until a compaction.</summary>
    private const int WithDataFactor = 9;

    /// <summary>What a server without data takes of its heap.</summary>
    private const long EmptyServerBytes = 8 << 20;

    /// <summary>The same for the values that a transaction writes again: its commit copies them once more.</summary>
    private const int KeptValuesFactor = 2;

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
        Need need = Measure(call, kind);
        isLong = need.IsLong;
        if (need.Bytes <= TinyBytes)
            return new ValueTask<MemoryTurn>(MemoryTurn.None);
        return need.Line.TryTakeTurn(need.Bytes) is { } turn ? new ValueTask<MemoryTurn>(turn) : WaitAsync(call, kind, need);
    }

    /// <summary>For a list that is in memory as a whole until its client has taken it.</summary>
    /// <param name="answerBytes">At present.</param>
    public async ValueTask<GrpcStatus> AnswerWholeAsync(ServerCall call, Func<long> answerBytes, Func<ValueTask<GrpcStatus>> answer)
    {
        long bytes = 0;
        using MemoryTurn turn = await TakeTurnAsync(MeasureWhole(), MeasureWhole, call.CancellationToken);
        if (bytes > TinyBytes)
            await call.Connection.WaitForBuffersAsync();
        if (!MemoryLine.IsLarge(bytes))
            return await answer();
        await ScanThreads.Enter(call.CancellationToken);
        GrpcStatus status = await answer();
        return status.IsOk ? await turn.WaitForClientAsync(SendAsync, clock, CancellationToken.None) : status;

        Need MeasureWhole()
        {
            bytes = answerBytes();
            return new Need(MemoryLine.IsLarge(bytes) ? _line : _short, bytes, IsLong: false);
        }

        async ValueTask<GrpcStatus> SendAsync(CancellationToken tooSlow)
        {
            await using CancellationTokenRegistration cutOff = tooSlow.Register(call.CutOff);
            await call.FlushAsync();
            return GrpcStatus.Ok;
        }
    }

    /// <summary>A list may grow while its request waits. One that has doubled waits again, for more memory.</summary>
    private static async ValueTask<MemoryTurn> TakeTurnAsync(Need need, Func<Need> measure, CancellationToken cancellationToken)
    {
        while (true)
        {
            ValueTask<MemoryTurn> waiting = need.Line.TakeTurnAsync(need.Bytes, cancellationToken);
            bool hasWaited = !waiting.IsCompleted;
            MemoryTurn turn = await waiting;
            long takenBytes = need.Bytes;
            bool isEnough = false;
            try
            {
                isEnough = !hasWaited || (need = measure()).Bytes < 2 * takenBytes;
            }
            finally
            {
                if (!isEnough)
                    turn.Dispose();
            }
            if (isEnough)
                return turn;
        }
    }

    // A method of its own, so that only requests that wait pay for the closure.
    private ValueTask<MemoryTurn> WaitAsync(ServerCall call, RequestOpKind kind, Need need) => TakeTurnAsync(need, () => Measure(call, kind), call.CancellationToken);

    private Need Measure(ServerCall call, RequestOpKind kind)
    {
        var size = new ListSize(member, kind == RequestOpKind.Txn, maxBytes);
        RequestRanges.Walk(kind, call.Message.Span, ref size);
        if (size.KeptValueBytes / KeptValuesFactor > maxBytes)
            throw new RpcException(EtcdError.KeptValuesTooLarge);
        if (size.Bytes / AloneFactor > maxBytes || (size.Deletes && !FitsBesideData(size.Bytes)))
            throw new RpcException(size.Deletes ? EtcdError.DeletionTooLarge : EtcdError.AnswerTooLarge);
        bool isLong = size.Keys >= ManyKeys, isLarge = (isLong && MemoryLine.IsLarge(size.Bytes)) || size.Bytes > maxBytes / 4;
        return new Need(isLarge ? _line : _short, size.Bytes, isLong);
    }

    private bool FitsBesideData(long bytes)
    {
        long data = member.Kv.IndexBytes + member.Leases.Bytes + member.Auth.Bytes + member.V2.TreeBytes;
        return (bytes + data + (2 * Math.Min(EmptyServerBytes / 2, maxBytes))) / WithDataFactor <= maxBytes;
    }

    private readonly record struct Need(MemoryLine Line, long Bytes, bool IsLong);

    private struct ListSize(IMember member, bool isTxn, long maxBytes) : IRangeVisitor
    {
        /// <summary>For each operation whose pairs stay in the store until they are sent. Nested transactions can have 100,000.</summary>
        private const int OperationBytes = 800;

        /// <summary>Keys that may be looked at.</summary>
        public long Keys { get; private set; }

        public long Bytes { get; private set; }

        /// <summary>The part of <see cref="Bytes"/> that puts with <c>ignore_value</c> take.</summary>
        public long KeptValueBytes { get; private set; }

        public bool Deletes { get; private set; }

        public void Visit(in NamedRange range)
        {
            int keptBytes = range.KeepsValue ? member.Kv.PairBytes(range.Key) : 0;
            (KeptValueBytes, Bytes) = (KeptValueBytes + keptBytes, Bytes + keptBytes + (range.IsShown && isTxn ? OperationBytes : 0));
            if (range.RangeEnd.IsEmpty)
                return;
            long keys = member.Kv.CountKeys(range.Key, range.RangeEnd, withDeleted: range.IsPast && range.MaxKeys >= ManyKeys);
            Keys += keys;
            long deletedBytes = range.IsDeleted ? member.Kv.DeletionBytes(range.Key, range.RangeEnd, (maxBytes * AloneFactor) - Bytes) : 0;
            Deletes |= range.IsDeleted && (keys >= ManyKeys || deletedBytes > maxBytes);
            Bytes += deletedBytes + Math.Min(keys, range.MaxKeys) * range.BytesPerKey;
        }
    }
}
