using System.Buffers;
using System.IO.Pipelines;
using System.Net.Security;
using System.Security.Authentication;
using Etcd.TestKit.Fakes;
using Etcd.Tls.Listening;
using Etcd.Tls.OpenSsl;

namespace Etcd.Tls.Tests.OpenSsl;

/// <summary>Whatever comes behind a good handshake, the connection ends; nothing throws, crashes or stays behind. (Before it: <c>tests/Security/Fuzz</c>.)</summary>
[Collection(typeof(AdapterCollection))]
public sealed class AdapterFuzzTests
{
    private const int Connections = 30;

    /// <summary>A changed record, a cut one and plain noise end the connection, and reading says so.</summary>
    [Theory]
    [InlineData(SslProtocols.Tls12)]
    [InlineData(SslProtocols.Tls13)]
    public async Task Records_Damaged_EndTheConnection(SslProtocols protocols)
    {
        using var fixture = new AdapterFixture();
        long before = SslHandle.Alive;
        for (int seed = 0; seed < Connections; seed++)
        {
            var random = new Random(seed);
            (SslStream client, SecuredConnection server, DuplexPair wire) = await fixture.ConnectAsync(protocols);
            byte[] noise = new byte[random.Next(5, 300)];
            random.NextBytes(noise);
            if (random.Next(2) == 0)
                new byte[] { 23, 3, 3, 0, (byte)Math.Min(noise.Length - 5, 255) }.CopyTo(noise, 0); // Looks like application data.
            await wire.Client.Output.WriteAsync(noise, TestContext.Current.CancellationToken);
            await wire.Client.Output.CompleteAsync();
            bool hasEnded = false;
            try
            {
                while (!hasEnded)
                {
                    ReadResult read = await server.Plaintext.Input.ReadAsync(TestContext.Current.CancellationToken);
                    Assert.True(read.Buffer.IsEmpty, $"seed {seed}: noise became plaintext");
                    hasEnded = read.IsCompleted;
                    server.Plaintext.Input.AdvanceTo(read.Buffer.End);
                }
            }
            catch (IOException)
            {
                // The other way to say that it is over.
            }
            // Writing to it changes nothing and does not throw.
            server.Plaintext.Output.Write("late"u8);
            await server.Plaintext.Output.FlushAsync(TestContext.Current.CancellationToken);
            await server.DisposeAsync();
            await client.DisposeAsync();
        }
        Assert.Equal(before, SslHandle.Alive);
    }
}
