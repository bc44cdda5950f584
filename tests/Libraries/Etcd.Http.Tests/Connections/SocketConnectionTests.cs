using System.Buffers;
using System.IO.Pipelines;
using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using Etcd.Foundation.Threading;
using Etcd.Http.Sockets;
using Microsoft.AspNetCore.Connections;

namespace Etcd.Http.Tests.Connections;

public sealed class SocketConnectionTests : IAsyncDisposable
{
    private static readonly TimeSpan s_limit = TimeSpan.FromMinutes(1);

    /// <summary>More than the pipes and the kernel hold.</summary>
    private static readonly byte[] s_much = RandomNumberGenerator.GetBytes(16 << 20);

    private readonly TcpClient _client = new(AddressFamily.InterNetwork) { ReceiveBufferSize = 1 << 18, SendBufferSize = 1 << 18 };
    private readonly SocketConnection _server;

    public SocketConnectionTests()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Server.ReceiveBufferSize = listener.Server.SendBufferSize = 1 << 18;
        listener.Start();
        _client.Connect((IPEndPoint)listener.LocalEndpoint);
        _server = new SocketConnection(listener.AcceptSocket(), new SlowLane(), new SlowLane(), accountant: null);
    }

    public async ValueTask DisposeAsync()
    {
        _client.Dispose();
        await _server.DisposeAsync().AsTask().WaitAsync(s_limit);
    }

    [Fact]
    public async Task Echo_AfterTheClientHasEndedItsSide_ArrivesWhole()
    {
        NetworkStream stream = _client.GetStream();
        var echo = new MemoryStream();
        Task reading = stream.CopyToAsync(echo), echoing = _server.Input.CopyToAsync(_server.Output);
        await stream.WriteAsync(s_much).AsTask().WaitAsync(s_limit);
        _client.Client.Shutdown(SocketShutdown.Send);
        await echoing.WaitAsync(s_limit);
        await Task.WhenAll(_server.DisposeAsync().AsTask(), reading).WaitAsync(s_limit);
        Assert.True(echo.ToArray().SequenceEqual(s_much));
    }

    [Fact]
    public async Task Dispose_WithBytesThatAreNotFlushed_SendsThemAndEndsWithoutAReset()
    {
        _server.Output.Write("last"u8);
        await _server.DisposeAsync();
        Assert.Equal("last", await new StreamReader(_client.GetStream()).ReadToEndAsync().WaitAsync(s_limit));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Client_LeavesWhileNobodyReads_IsNoticed(bool resets)
    {
        _client.Client.Close(timeout: resets ? 0 : -1);
        await Assert.ThrowsAsync<TaskCanceledException>(() => Task.Delay(s_limit, _server.ConnectionClosed));
        Assert.Equal(resets, await Record.ExceptionAsync(() => _server.Input.ReadAsync().AsTask()) is ConnectionResetException);
    }

    [Fact]
    [OnlyOn(OsKind.Unix, "a single send that waits for the reader")]
    public async Task Abort_WhileNeitherSideReads_EndsAllWaits()
    {
        Task sending = _client.GetStream().WriteAsync(s_much).AsTask();
        Task<FlushResult> flushing = _server.Output.WriteAsync(s_much).AsTask();
        await Assert.ThrowsAsync<TimeoutException>(() => Task.WhenAny(sending, flushing).WaitAsync(TimeSpan.FromMilliseconds(200)));

        _server.Abort();
        Assert.True((await flushing.WaitAsync(s_limit)).IsCompleted);
        await Assert.ThrowsAsync<IOException>(() => sending.WaitAsync(s_limit));
        await Assert.ThrowsAsync<TaskCanceledException>(() => Task.Delay(s_limit, _server.ConnectionClosed));
        await Assert.ThrowsAsync<ConnectionAbortedException>(() => _server.Input.ReadAsync().AsTask());
    }

    [Fact]
    public async Task Read_CancelledUnderALock_ContinuesOutsideOfIt()
    {
        var gate = new Lock();
        async Task<bool> ContinuesUnderTheLockAsync()
        {
            await _server.Input.ReadAsync().ConfigureAwait(false);
            return gate.IsHeldByCurrentThread;
        }

        Task<bool> reading = ContinuesUnderTheLockAsync();
        lock (gate)
            _server.Input.CancelPendingRead();
        Assert.False(await reading.WaitAsync(s_limit));
    }
}
