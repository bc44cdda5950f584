using System.Net;
using System.Net.Sockets;
using System.Text;
using Etcd.Client;
using Etcd.Doctor.Facts;
using Etcd.Doctor.Reading;

namespace Etcd.Doctor.Tests;

public sealed class HashSurveyTests
{
    private static readonly byte[] s_emptyHttp2Settings = [0, 0, 0, 4, 0, 0, 0, 0, 0];

    private int _hashCalls;

    /// <summary>Either the survey's limit or the client's own may end the call.</summary>
    [Theory]
    [InlineData(60_000)]
    [InlineData(500)]
    public async Task IdleMembers_WhoseHashTimesOut_AreNotAskedAgain(int clientMilliseconds)
    {
        using TcpListener first = new(IPAddress.Loopback, 0), second = new(IPAddress.Loopback, 0);
        _ = ListenAsync(first, id: 1);
        _ = ListenAsync(second, id: 2);
        string[] endpoints = [$"http://{first.LocalEndpoint}", $"http://{second.LocalEndpoint}"];
        using var client = new EtcdClient(
            new EtcdClientOptions { Endpoints = endpoints, RequestTimeout = TimeSpan.FromMilliseconds(clientMilliseconds) });
        using var reader = new MemberReader(tls: null, TimeSpan.FromMinutes(1), TimeProvider.System);

        ClusterFacts facts = await new ClusterSurvey(client, reader, TimeSpan.FromSeconds(1), TimeProvider.System)
            .AskAsync(endpoints, hasTls: false, TestContext.Current.CancellationToken);

        Assert.True(facts.LacksComparableHashes);
        Assert.InRange(_hashCalls, 0, endpoints.Length); // On a busy machine, a call may time out before it is sent.
    }

    private async Task ListenAsync(TcpListener listener, int id)
    {
        listener.Start();
        while (true)
            _ = ServeAsync(await listener.AcceptSocketAsync(), id);
    }

    /// <summary>Serves metrics, and takes gRPC calls without ever responding.</summary>
    private async Task ServeAsync(Socket accepted, int id)
    {
        using Socket socket = accepted;
        string metrics = $"etcd_server_id{{server_id=\"{id}\"}} 1\netcd_debugging_mvcc_current_revision 5\n";
        byte[] buffer = new byte[8192];
        while (await socket.ReceiveAsync(buffer) is > 0 and var length)
        {
            Interlocked.Add(ref _hashCalls, buffer.AsSpan(0, length).Count("/HashKV"u8));
            if (buffer.StartsWith("PRI "u8))
                await socket.SendAsync(s_emptyHttp2Settings);
            else if (buffer.StartsWith("GET "u8))
                await socket.SendAsync(Encoding.ASCII.GetBytes($"HTTP/1.1 200 OK\r\nContent-Length: {metrics.Length}\r\n\r\n{metrics}"));
        }
    }
}
