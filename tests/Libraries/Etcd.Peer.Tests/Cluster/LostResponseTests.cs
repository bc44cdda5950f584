using System.Net;
using System.Net.Sockets;
using Etcd.Server.Peers;
using Etcd.TestKit;

namespace Etcd.Peer.Tests.Cluster;

public sealed class LostResponseTests
{
    [Fact, SystemTest]
    public async Task Request_OnlyTheReceiverKnowsThatItsConnectionIsGone_FailsWithinSeconds()
    {
        const int Tcp = 6, Repair = 19, QuickAck = 12;
        RealTool.RequirePrivileges("TCP_REPAIR needs root");
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        using var calls = new PeerCalls(new PeerOptions { DialTimeout = TimeSpan.FromMinutes(1) });
        using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(20));
        Task asking = calls.VersionAsync($"http://{listener.LocalEndpoint}", limit.Token);

        using (Socket receiver = await listener.AcceptSocketAsync(limit.Token))
        {
            await receiver.ReceiveAsync(new byte[4096], limit.Token);
            // The request is acknowledged, and a socket in repair mode closes without a packet.
            receiver.SetRawSocketOption(Tcp, QuickAck, BitConverter.GetBytes(1));
            receiver.SetRawSocketOption(Tcp, Repair, BitConverter.GetBytes(1));
        }

        await Assert.ThrowsAsync<PeerCallException>(() => asking);
    }
}
