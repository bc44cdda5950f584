using System.Globalization;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using Etcd.TestKit;
using Etcd.TestKit.Processes;

namespace Interop.Security;

public sealed class ConnectionBurstTests
{
    private const int Connections = 2000;

    /// <summary>Long enough for the member to go quiet and to collect its garbage, while the connections are still in use.</summary>
    private static readonly TimeSpan s_idleTime = TimeSpan.FromSeconds(20);

    [Fact]
    public async Task Member_AfterABurstOfTlsConnections_ReturnsMostOfTheirMemory()
    {
        using var folder = new TempDirectory();
        using var pki = new TestPki();
        TestPair pair = pki.Issue();
        using EtcdProcess member = EtcdProcess.StartNew(folder, null, "--cert-file", pair.Cert, "--key-file", pair.Key);
        using X509Certificate2 certificate = pair.Load();
        long before = PrivateKilobytes(member);
        List<SslStream> connections = [];
        for (int i = 0; i < Connections; i++)
            connections.Add(await ConnectAsync(member.ClientPort, certificate));
        long taken = PrivateKilobytes(member) - before;
        await Task.Delay(s_idleTime, TestContext.Current.CancellationToken);

        // Those that stay keep the C library from shrinking its heap at the end.
        foreach (SslStream leaving in connections.Where(static (_, i) => i % 100 != 99))
            await leaving.DisposeAsync();

        await Wait.UntilAsync(
            () => PrivateKilobytes(member) - before < taken / 3, log: () => $"{PrivateKilobytes(member) - before} of {taken} KB are left");
        connections.ForEach(static connection => connection.Dispose());
    }

    private static long PrivateKilobytes(EtcdProcess member) => long.Parse(
        File.ReadLines($"/proc/{member.ProcessId}/status").First(static line => line.StartsWith("RssAnon:", StringComparison.Ordinal))[8..^2],
        CultureInfo.InvariantCulture);

    private static async Task<SslStream> ConnectAsync(int port, X509Certificate2 expected)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        await socket.ConnectAsync("127.0.0.1", port);
        var stream = new SslStream(new NetworkStream(socket, ownsSocket: true), false, (_, shown, _, _) => expected.Equals(shown));
        await stream.AuthenticateAsClientAsync("localhost");
        await stream.WriteAsync("GET /version HTTP/1.1\r\nHost: localhost\r\n\r\n"u8.ToArray());
        await stream.ReadExactlyAsync(new byte[1]);
        return stream;
    }
}
