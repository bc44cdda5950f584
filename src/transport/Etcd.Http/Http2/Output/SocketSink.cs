using System.Net.Sockets;
using Etcd.Http.Blocks;
using Etcd.Networking.Polling;

namespace Etcd.Http.Http2.Output;

/// <summary>Sends the blocks themselves, without a copy into a pipe and without another thread.</summary>
internal sealed class SocketSink(ConnectedSocket socket) : IByteSink
{
    private readonly List<ArraySegment<byte>> _pieces = [];

    public async ValueTask<bool> SendAsync(BlockChain blocks)
    {
        try
        {
            if (blocks.First!.Next is null)
                await socket.SendAsync(blocks.First.Content);
            else
                await SendPiecesAsync(blocks.First);
            return true;
        }
        catch (SocketException)
        {
            return false; // The client is gone.
        }
        finally
        {
            blocks.Release();
        }
    }

    private async ValueTask SendPiecesAsync(Block first)
    {
        for (Block? block = first; block is not null; block = block.Next)
            _pieces.Add(new ArraySegment<byte>(block.Bytes, block.Start, block.Length));
        try
        {
            await socket.SendAsync(_pieces);
        }
        finally
        {
            _pieces.Clear(); // The blocks get other owners, and large ones are garbage.
        }
    }
}
