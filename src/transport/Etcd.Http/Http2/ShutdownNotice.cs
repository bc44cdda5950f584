using Etcd.Http.Http2.Frames;
using Etcd.Http.Http2.Output;

namespace Etcd.Http.Http2;

/// <summary>The first step of a graceful shutdown (RFC 9113 §6.8): a GOAWAY that rejects nothing, and a ping. The response to the ping
/// follows every request that the client sent before it knew, so the final GOAWAY rejects none either.</summary>
/// <param name="close">Sends the final GOAWAY. It may be called twice.</param>
internal sealed class ShutdownNotice(FrameWriter writer, TimeProvider clock, Action close) : IDisposable
{
    private static readonly TimeSpan s_responseTimeout = TimeSpan.FromSeconds(1);

    private volatile ITimer? _timeout;

    private static ReadOnlySpan<byte> Payload => "shutdown"u8;

    public void Send()
    {
        lock (writer.Gate)
        {
            _timeout = clock.CreateTimer(_ => close(), state: null, s_responseTimeout, Timeout.InfiniteTimeSpan);
            writer.WriteGoAway(int.MaxValue, ErrorCode.NoError, "");
            writer.WritePing(Payload, FrameFlags.None);
        }
        writer.OnBatchEnd();
    }

    public void PingAcknowledged(ReadOnlySpan<byte> payload)
    {
        if (_timeout is not null && payload.SequenceEqual(Payload))
            close();
    }

    public void Dispose() => _timeout?.Dispose();
}
