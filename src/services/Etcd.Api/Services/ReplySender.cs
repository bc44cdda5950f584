using System.Buffers;
using Etcd.Api.Pipeline;
using Etcd.Grpc;
using Etcd.Grpc.Server;
using Etcd.Protocol.Errors;
using Etcd.Store.Mvcc;

namespace Etcd.Api.Services;

/// <summary>Sends large responses in pieces as their clients take them, so that none is in memory as a whole.</summary>
/// <remarks>While the backlog has no room, the pieces are small, so no response waits for another.</remarks>
internal sealed class ReplySender(TimeProvider clock)
{
    /// <summary>Bytes written between two flushes. A small response fits into one piece.</summary>
    public static int PieceBytes => 8 * StoredReply.SmallBytes;

    /// <summary>A piece may turn out twice as long, and has to fit the block that each HTTP/2 stream has for itself.</summary>
    private const int SmallPieceBytes = 480;

    private static readonly TimeSpan s_second = TimeSpan.FromSeconds(1);

    /// <param name="begin">Begins the message, up to its body.</param>
    public async ValueTask<GrpcStatus> SendAsync(ServerCall call, StoredReply reply, Func<IBufferWriter<byte>> begin)
    {
        bool isGivenUp = false;
        await using ITimer timer = clock.CreateTimer(CatchUp, state: null, s_second, s_second);
        if (call.WantsPreview && reply.BodyBytes > PieceBytes)
            await ScanThreads.Enter(call);
        call.FlushesSmallParts = !call.Connection.Accountant.HasBacklogRoom;
        IBufferWriter<byte> output = begin();
        if (call.WantsPreview)
            call.Preview(reply.Preview);
        for (bool hasMore = true; hasMore;)
        {
            int bytes = call.Connection.Accountant.HasBacklogRoom ? PieceBytes / call.ResponseCopies : SmallPieceBytes;
            hasMore = reply.WriteNext(output, bytes);
            if (Volatile.Read(ref isGivenUp))
                return EtcdError.AnswerReadTooSlowly;
            await call.Memory.FlushAsync(bytes);
        }
        return GrpcStatus.Ok;

        void CatchUp(object? state)
        {
            if (reply.CatchUp())
                return;
            Volatile.Write(ref isGivenUp, true); // First: a disposed response looks like one that is complete.
            reply.Dispose();
            call.CutOff();
        }
    }
}
