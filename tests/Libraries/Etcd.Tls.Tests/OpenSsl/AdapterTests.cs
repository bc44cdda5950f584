using System.Buffers;
using System.IO.Pipelines;
using System.Net.Security;
using System.Security.Authentication;
using Etcd.Tls.Listening;

namespace Etcd.Tls.Tests.OpenSsl;

/// <summary>The corners of the two pipes.</summary>
[Collection(typeof(AdapterCollection))]
public sealed class AdapterTests : IDisposable
{
    private readonly AdapterFixture _fixture = new();

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(SslProtocols.Tls12)]
    [InlineData(SslProtocols.Tls13)]
    public async Task HalfClose_OfTheClient_EndsItsDirectionOnly(SslProtocols protocols)
    {
        (SslStream client, SecuredConnection server, _) = await _fixture.ConnectAsync(protocols);
        await client.WriteAsync("last"u8.ToArray(), Cancellation);
        await client.ShutdownAsync();
        ReadResult read = await server.Plaintext.Input.ReadAtLeastAsync(100, Cancellation);
        Assert.True(read.IsCompleted);
        Assert.Equal("last"u8.ToArray(), read.Buffer.ToArray());
        server.Plaintext.Input.AdvanceTo(read.Buffer.End);
        server.Plaintext.Output.Write("answer"u8);
        await server.Plaintext.Output.FlushAsync(Cancellation);
        byte[] answer = new byte[6];
        await client.ReadExactlyAsync(answer, Cancellation);
        await server.DisposeAsync();
        Assert.Equal(0, await client.ReadAsync(answer, Cancellation)); // close_notify, not a cut.
        await client.DisposeAsync();
    }

    [Fact]
    public async Task CancelPendingRead_WakesTheReaderOnceAndLosesNothing()
    {
        (SslStream client, SecuredConnection server, _) = await _fixture.ConnectAsync(SslProtocols.Tls13);
        PipeReader input = server.Plaintext.Input;
        ValueTask<ReadResult> waiting = input.ReadAsync(Cancellation);
        input.CancelPendingRead();
        ReadResult canceled = await waiting;
        Assert.True(canceled.IsCanceled);
        input.AdvanceTo(canceled.Buffer.Start);
        await client.WriteAsync("hello"u8.ToArray(), Cancellation);
        ReadResult read = await input.ReadAsync(Cancellation);
        Assert.False(read.IsCanceled);
        Assert.Equal("hello"u8.ToArray(), read.Buffer.ToArray());
        // Looked at but not taken: it comes again, together with more.
        input.AdvanceTo(read.Buffer.Start, read.Buffer.End);
        await client.WriteAsync("!"u8.ToArray(), Cancellation);
        read = await input.ReadAsync(Cancellation);
        Assert.Equal("hello!"u8.ToArray(), read.Buffer.ToArray());
        input.AdvanceTo(read.Buffer.End);
        await server.DisposeAsync();
        await client.DisposeAsync();
    }

    /// <summary>A reader who does not read stops the writer, at both ends of the wire.</summary>
    [Fact]
    public async Task Write_NobodyReads_WaitsInsteadOfFillingTheMemory()
    {
        (SslStream client, SecuredConnection server, _) = await _fixture.ConnectAsync(SslProtocols.Tls13);
        PipeWriter output = server.Plaintext.Output;
        int flushes = 0;
        ValueTask<FlushResult> flushing = default;
        while (flushes < 100 && flushing.IsCompleted)
        {
            output.Write(new byte[32 * 1024]);
            flushing = output.FlushAsync(Cancellation);
            flushes++;
        }
        Assert.False(flushing.IsCompleted, "100 flushes of 32 KiB went through although nobody read");
        long expected = flushes * 32L * 1024;
        byte[] buffer = new byte[64 * 1024];
        for (long total = 0; total < expected;)
            total += await client.ReadAsync(buffer, Cancellation);
        await flushing;
        await server.DisposeAsync();
        await client.DisposeAsync();
    }

    /// <summary>Both directions at full speed at once: whole records are on their way out while the reader finds nothing to read.</summary>
    [Fact]
    public async Task ReadAndWrite_AtOnce_DoNotDisturbEachOther()
    {
        const int Bytes = 8 * 1024 * 1024, Piece = 64 * 1024;
        (SslStream client, SecuredConnection server, _) = await _fixture.ConnectAsync(SslProtocols.Tls13);
        IDuplexPipe plaintext = server.Plaintext;
        await Task.WhenAll(SendAsync(), ReceiveAsync(), ClientSendAsync(), ClientReceiveAsync());
        await server.DisposeAsync();
        await client.DisposeAsync();

        async Task SendAsync()
        {
            for (int sent = 0; sent < Bytes; sent += Piece)
            {
                plaintext.Output.Write(new byte[Piece]);
                await plaintext.Output.FlushAsync(Cancellation);
            }
        }

        async Task ReceiveAsync()
        {
            for (long received = 0; received < Bytes;)
            {
                ReadResult read = await plaintext.Input.ReadAsync(Cancellation);
                received += read.Buffer.Length;
                plaintext.Input.AdvanceTo(read.Buffer.End);
                Assert.False(read.IsCompleted);
            }
        }

        async Task ClientSendAsync()
        {
            // Small ones: the server's reader runs dry again and again.
            byte[] piece = new byte[512];
            for (int sent = 0; sent < Bytes; sent += piece.Length)
                await client.WriteAsync(piece, Cancellation);
        }

        async Task ClientReceiveAsync()
        {
            byte[] buffer = new byte[Piece];
            for (long received = 0; received < Bytes;)
                received += await client.ReadAsync(buffer, Cancellation) is var count and > 0 ? count : throw new EndOfStreamException();
        }
    }

    [Fact]
    public async Task SmallPieces_OfOneFlush_ShareARecord()
    {
        (SslStream client, SecuredConnection server, _) = await _fixture.ConnectAsync(SslProtocols.Tls13);
        PipeWriter output = server.Plaintext.Output;
        for (int i = 0; i < 1000; i++)
            output.Write("0123456789"u8);
        await output.FlushAsync(Cancellation);
        byte[] answer = new byte[10_000];
        int count = await client.ReadAsync(answer, Cancellation);
        Assert.Equal(10_000, count); // SslStream gives one record per read.
        await server.DisposeAsync();
        await client.DisposeAsync();
    }

    public void Dispose() => _fixture.Dispose();
}
