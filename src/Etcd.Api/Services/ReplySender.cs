using System.Buffers;
using Etcd.Foundation.Threading;
using Etcd.Grpc;
using Etcd.Grpc.Server;
using Etcd.Protocol.Errors;
using Etcd.Store.Mvcc;

namespace Etcd.Api.Services;

/// <summary>Sends large answers in pieces as their clients take them, so that none is in memory as a whole. Gives one up if a slow client
/// would cost the others too much.</summary>
/// <param name="maxBytes">Of the pieces of long answers that are on their way at once.</param>
internal sealed class ReplySender(long maxBytes, TimeProvider clock)
{
    /// <summary>Bytes written between two flushes.</summary>
    public const int PieceBytes = 128 * 1024;

    /// <summary>Seconds that a client may take for one piece while others wait for its memory.</summary>
    private const int PatienceSeconds = 10;

    private static readonly TimeSpan s_second = TimeSpan.FromSeconds(1);

    // Answers of one piece do not wait behind those that take minutes.
    private readonly MemoryLine _long = new(maxBytes), _short = new(maxBytes / 4, StoredReply.SmallBytes);

    /// <param name="keys">The turn of a list; null if the answer has few keys.</param>
    /// <param name="begin">Begins the message, up to its body.</param>
    public async ValueTask<GrpcStatus> SendAsync(ServerCall call, StoredReply reply, MemoryTurn? keys, Func<IBufferWriter<byte>> begin)
    {
        var sending = new Sending(call, reply, keys);
        await using ITimer timer = clock.CreateTimer(static sending => ((Sending)sending!).Look(), sending, s_second, s_second);
        long bytes = Math.Min(reply.BodyBytes, PieceBytes) * call.ResponseCopies;
        using MemoryTurn piece = await (reply.BodyBytes > PieceBytes ? _long : _short).TakeTurnAsync(bytes, call.CancellationToken);
        return await sending.RunAsync(begin(), piece);
    }

    private sealed class Sending(ServerCall call, StoredReply reply, MemoryTurn? keys)
    {
        private volatile MemoryTurn? _piece;
        private int _secondsStalled;
        private volatile bool _isGivenUp;

        public async ValueTask<GrpcStatus> RunAsync(IBufferWriter<byte> output, MemoryTurn piece)
        {
            _piece = piece;
            for (bool hasMore = true; hasMore;)
            {
                hasMore = reply.WriteNext(output, PieceBytes);
                if (_isGivenUp)
                    return EtcdError.AnswerReadTooSlowly;
                await call.FlushAsync();
                Volatile.Write(ref _secondsStalled, 0);
            }
            return GrpcStatus.Ok;
        }

        public void Look()
        {
            bool holdsOthersUp = _piece is { } piece && Interlocked.Increment(ref _secondsStalled) > PatienceSeconds
                && (piece.HoldsOthersUp || keys is { HoldsOthersUp: true } || call.RequestTurn.HoldsOthersUp);
            if (!holdsOthersUp && reply.CatchUp())
                return;
            _isGivenUp = true; // First: a disposed answer looks like one that is complete.
            reply.Dispose();
            call.CutOff();
            keys?.Dispose();
            _piece?.Dispose();
        }
    }
}
