using System.Buffers;
using System.Diagnostics;
using System.IO.Pipelines;
using System.Net.Security;
using System.Security.Authentication;
using Etcd.Tls.Listening;
using Etcd.Tls.OpenSsl;

namespace Etcd.Tls.Tests.OpenSsl;

/// <summary>Many handshakes leave nothing behind.</summary>
/// <remarks>By hand: <c>ETCD_TLS_SOAK_HANDSHAKES=100000</c>; prints the process's memory as it goes.</remarks>
[Collection(typeof(AdapterCollection))]
public sealed class AdapterSoakTests
{
    private static readonly int s_handshakes =
        int.TryParse(Environment.GetEnvironmentVariable("ETCD_TLS_SOAK_HANDSHAKES"), out int count) ? count : Tier.IsLong ? 1000 : 100;

    [Fact]
    public async Task Handshakes_ManyMutual_LeaveNoHandleBehind()
    {
        using var fixture = new AdapterFixture();
        long before = SslHandle.Alive;
        for (int i = 0; i < s_handshakes; i++)
        {
            (SslStream client, SecuredConnection server, _) = await fixture.ConnectAsync(i % 2 == 0 ? SslProtocols.Tls13 : SslProtocols.Tls12);
            Assert.Equal("CN=ann", server.Features.ClientCertificate!.Subject);
            await EchoAsync(client, server);
            // In turns: who says good-bye first.
            if (i % 4 < 2)
                await client.DisposeAsync();
            await server.DisposeAsync();
            await client.DisposeAsync();
            if (i % Math.Max(1, s_handshakes / 20) == 0)
                Report(i);
        }
        Report(s_handshakes);
        Assert.Equal(before, SslHandle.Alive);
    }

    private static async Task EchoAsync(SslStream client, SecuredConnection server)
    {
        await client.WriteAsync("ping"u8.ToArray(), TestContext.Current.CancellationToken);
        ReadResult read = await server.Plaintext.Input.ReadAtLeastAsync(4, TestContext.Current.CancellationToken);
        server.Plaintext.Output.Write(read.Buffer.ToArray());
        server.Plaintext.Input.AdvanceTo(read.Buffer.End);
        await server.Plaintext.Output.FlushAsync(TestContext.Current.CancellationToken);
        byte[] answer = new byte[4];
        await client.ReadExactlyAsync(answer, TestContext.Current.CancellationToken);
        Assert.Equal("ping"u8, answer);
    }

    private static void Report(int handshakes)
    {
        if (s_handshakes < 10_000)
            return;
        using Process self = Process.GetCurrentProcess();
        Console.WriteLine($"{handshakes} handshakes: {self.WorkingSet64 / 1024 / 1024} MiB resident, {GC.GetTotalMemory(forceFullCollection: true) / 1024} KiB managed, {SslHandle.Alive} handles");
    }
}
