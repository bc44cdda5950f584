using System.Buffers;
using System.IO.Pipelines;
using Etcd.Foundation.Logging;
using Etcd.Http;
using Etcd.Http.Blocks;
using Etcd.Http.Http2;
using Etcd.Http.Http2.Headers;
using Etcd.Http.Http2.Streams;

namespace Fuzz.Targets;

/// <summary>Frames after HTTP/2's preface, with an application that sends back what it gets. Every connection must end by itself.</summary>
internal sealed class Http2Target : FuzzTarget, IRequestRouter
{
    private static readonly HeaderList s_head = new(200, new HeaderField("content-type", "x")) { Repeats = true };
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(30);
    private static readonly byte[] s_settings = [0, 0, 0, 4, 0, 0, 0, 0, 0];

    private bool _hasAnswered;

    public override IReadOnlyList<byte[]> Samples { get; } =
    [
        // A request with a body; a ping; headers in pieces; trailers.
        [.. s_settings, 0, 0, 3, 1, 4, 0, 0, 0, 1, 0x82, 0x84, 0x86, 0, 0, 2, 0, 1, 0, 0, 0, 1, 5, 6, 0, 0, 8, 6, 0, 0, 0, 0, 0, 1, 2, 3, 4, 5, 6, 7, 8],
        [.. s_settings, 0, 0, 1, 1, 0, 0, 0, 0, 1, 0x82, 0, 0, 5, 9, 4, 0, 0, 0, 1, 0x84, 0x86, 0x40, 0x81, 0x1f, 0, 0, 1, 1, 5, 0, 0, 0, 1, 0xbe],
        // Small windows that open again, a reset.
        [0, 0, 6, 4, 0, 0, 0, 0, 0, 0, 4, 0, 0, 0, 1, 0, 0, 3, 1, 4, 0, 0, 0, 1, 0x82, 0x84, 0x86, 0, 0, 3, 0, 0, 0, 0, 0, 1, 5, 6, 7, 0, 0, 4, 8, 0, 0, 0, 0, 1, 0, 0, 0, 9, 0, 0, 4, 3, 0, 0, 0, 0, 1, 0, 0, 0, 8],
    ];

    /// <summary>Accepted: a request was answered.</summary>
    public override bool Accepts(byte[] input)
    {
        _hasAnswered = false;
        var output = new MemoryStream();
        var transport = new Ends(PipeReader.Create(new ReadOnlySequence<byte>([.. "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"u8, .. input])), PipeWriter.Create(output));
        Task running = new Http2Connection(transport, socket: null, new ConnectionMemory(), abort: static () => { }, this, new HttpLimits(), TimeProvider.System, new ConnectionLog(Logger.None, client: null)).RunAsync(CancellationToken.None);
        if (!running.Wait(s_patience))
            throw new InvalidOperationException("the connection does not end");
        return _hasAnswered;
    }

    RequestRoute IRequestRouter.Find(RequestHead head) => new EchoRoute(this);

    private async Task EchoAsync(Http2Stream stream)
    {
        stream.Begin(s_head);
        try
        {
            PipeReader body = stream.OpenBody();
            for (bool isWhole = false; !isWhole;)
            {
                ReadResult read = await body.ReadAsync(stream.Cancellation);
                foreach (ReadOnlyMemory<byte> part in read.Buffer)
                    stream.Write(part.Span);
                body.AdvanceTo(read.Buffer.End);
                await stream.FlushAsync(stream.Cancellation);
                isWhole = read.IsCompleted;
            }
            _hasAnswered = true;
        }
        catch (Exception gone) when (gone is IOException or OperationCanceledException)
        {
            // The input has ended, and with it the client.
        }
        stream.End();
    }

    private sealed class EchoRoute(Http2Target target) : RequestRoute
    {
        public override void Start(Http2Stream stream) => _ = target.EchoAsync(stream);
    }

    private sealed class Ends(PipeReader input, PipeWriter output) : IDuplexPipe
    {
        public PipeReader Input => input;

        public PipeWriter Output => output;
    }
}
