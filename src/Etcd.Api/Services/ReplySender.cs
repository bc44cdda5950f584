using System.Buffers;
using Etcd.Api.Admission;
using Etcd.Grpc;
using Etcd.Grpc.Server;
using Etcd.Protocol.Errors;
using Etcd.Store.Mvcc;

namespace Etcd.Api.Services;

/// <summary>Sends one large answer in pieces as its client takes them, so that it is never in memory as a whole. Gives it up if a slow client
/// would cost the others too much.</summary>
/// <param name="turn">Null if the answer has few keys.</param>
internal sealed class ReplySender(StoredReply reply, ListTurn? turn, TimeProvider clock)
{
    /// <summary>Bytes written between two flushes.</summary>
    public const int PieceBytes = 128 * 1024;

    /// <summary>Seconds that a client may take for one piece while other lists wait for its memory.</summary>
    private const int PatienceSeconds = 10;

    private static readonly TimeSpan s_second = TimeSpan.FromSeconds(1);

    private int _secondsStalled;
    private volatile bool _isGivenUp;

    /// <param name="output">Of the message that has been begun.</param>
    public async ValueTask<GrpcStatus> SendRestAsync(ServerCall call, IBufferWriter<byte> output)
    {
        await using ITimer timer = clock.CreateTimer(static sender => ((ReplySender)sender!).Look(), this, s_second, s_second);
        do
        {
            await call.FlushAsync();
            Volatile.Write(ref _secondsStalled, 0);
        }
        while (reply.WriteNext(output, PieceBytes));
        return _isGivenUp ? EtcdError.AnswerReadTooSlowly : GrpcStatus.Ok;
    }

    private void Look()
    {
        bool holdsOthersUp = Interlocked.Increment(ref _secondsStalled) > PatienceSeconds && turn is { HoldsOthersUp: true };
        if (!holdsOthersUp && reply.CatchUp())
            return;
        _isGivenUp = true; // First: a disposed answer looks like one that is complete.
        reply.Dispose();
        turn?.Dispose();
    }
}
