using System.Net;
using System.Net.Sockets;
using Etcd.Foundation.Memory;
using Etcd.Foundation.Threading;
using Etcd.Http.Sockets;

namespace Etcd.Http.Tests.Connections;

public sealed class UnsentBytesTests
{
    [Fact]
    [OnlyOn(OsKind.Linux, "the limit on unsent bytes")]
    public async Task Client_ThatDoesNotRead_LeavesLittleInTheKernel()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        using var client = new TcpClient(AddressFamily.InterNetwork) { ReceiveBufferSize = 16 << 10 };
        client.Connect((IPEndPoint)listener.LocalEndpoint);
        Socket accepted = listener.AcceptSocket();
        await using var server = new SocketConnection(accepted, new SlowLane(), new SlowLane(), new MemoryAccountant());

        accepted.Blocking = false;
        byte[] part = new byte[16 << 10];
        int taken = 0;
        while (accepted.Send(part, SocketFlags.None, out SocketError error) is var sent && error == SocketError.Success)
            taken += sent;

        Assert.InRange(taken, part.Length, 512 << 10);
    }
}
