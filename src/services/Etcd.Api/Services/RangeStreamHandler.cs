using System.Buffers;
using Etcd.Api.Pipeline;
using Etcd.Foundation.FailPoints;
using Etcd.Grpc;
using Etcd.Grpc.Server;
using Etcd.Protocol.Wire;
using Etcd.Server;
using Etcd.Store.Apply;
using Etcd.Store.Auth;
using Etcd.Store.Mvcc;

namespace Etcd.Api.Services;

/// <summary>KV.RangeStream (docs/formats/api.md#rangestream): one Range in messages of growing size, all of one revision. Only the last
/// message has the header, <c>more</c> and <c>count</c>.</summary>
internal sealed class RangeStreamHandler(IMember member, Callers callers, ResponseHeaders headers, ApiOptions options, ReplySender sender)
{
    private const int ResponseField = 1;

    public async ValueTask<GrpcStatus> HandleAsync(ServerCall call)
    {
        if (RequestValidation.RangeStream(call.Message.Span) is { } refusal)
            return refusal;
        if (!RangeRequestFields.Parse(call.Message.Span).Serializable)
            await member.ReadBarrierAsync(call.CancellationToken);
        AuthView view = member.Auth.Current;
        if (view.Enabled && KeyPermissions.CheckRange(view, await callers.ResolveAsync(call, view), call.Message.Span) is { } denied)
            return denied;
        RangeStream stream = member.Kv.OpenRangeStream(call.Message, options.MaxRequestBytes);
        while (!stream.IsFinished)
        {
            FailPoint.Reach("beforeRangeStreamChunk");
            if (stream.Next(out RangeReply? chunk) is { } problem)
                return problem;
            using (chunk)
            {
                AuthView now = member.Auth.Current;
                if (!ReferenceEquals(now, view)
                    && await ReadRights.RecheckAsync(member, callers, call, RequestOpKind.Range, call.Message) is { } lost)
                {
                    return lost;
                }
                view = now;
                if (chunk!.BodyBytes > int.MaxValue - (2 * ResponseHeaders.MaxBytes))
                    return CallStatus.ResponseTooLarge(chunk.BodyBytes);
                if (await sender.SendAsync(call, chunk, () => Begin(call, chunk, stream.IsFinished)) is { IsOk: false } failure)
                    return failure;
            }
        }
        return GrpcStatus.Ok;
    }

    private IBufferWriter<byte> Begin(ServerCall call, RangeReply chunk, bool isLast)
    {
        Span<byte> header = stackalloc byte[ResponseHeaders.MaxBytes];
        header = isLast ? header[..headers.Encode(header, chunk.Revision)] : [];
        int responseBytes = checked((int)(header.Length + chunk.BodyBytes));
        int messageBytes = WireWriter.BytesFieldSize(ResponseField, responseBytes);
        IBufferWriter<byte> output = call.StartMessage(messageBytes);
        int lengthBytes = messageBytes - responseBytes;
        var writer = new WireWriter(output.GetSpan(lengthBytes)[..lengthBytes]);
        writer.WriteLength(ResponseField, responseBytes);
        output.Advance(lengthBytes);
        output.Write(header);
        return output;
    }
}
