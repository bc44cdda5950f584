using System.Buffers;
using System.IO.Pipelines;
using Etcd.Http.Blocks;

namespace Etcd.Http.Http2.Output;

/// <summary>Sends through the transport's pipe, because something lies between it and the socket, such as TLS.</summary>
internal sealed class PipeSink(PipeWriter output) : IByteSink
{
    public async ValueTask<bool> SendAsync(BlockChain blocks)
    {
        while (!blocks.IsEmpty)
        {
            Block block = blocks.RemoveFirst();
            output.Write(block.Content.Span);
            block.Release();
        }
        return await output.FlushAsync() is { IsCompleted: false, IsCanceled: false };
    }
}
