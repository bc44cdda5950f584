using System.Net;
using System.Net.Sockets;
using Etcd.Networking.Dialling;
using Etcd.Networking.Polling;

namespace Etcd.Foundation.Tests.Polling;

/// <summary>Both kinds of waiting, with epoll and without, keep the same promises.</summary>
public sealed class ConnectedSocketTests : IDisposable
{
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(30);

    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly List<IDisposable> _sockets = [];

    public ConnectedSocketTests() => _listener.Start();

    public void Dispose()
    {
        _sockets.ForEach(static socket => socket.Dispose());
        _listener.Dispose();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Send_MoreThanTheKernelHolds_WhileAReadWaits_DeliversAllInOrder(bool polls)
    {
        (ConnectedSocket ours, Socket theirs) = await ConnectAsync(polls);
        ours.Socket.SendBufferSize = 8192;
        byte[] bytes = new byte[3 << 20], received = new byte[bytes.Length];
        new Random(1).NextBytes(bytes);
        Task<SocketError> reading = ours.WaitForBytesAsync().AsTask();
        Task sending = SendAsync();
        Assert.False(sending.IsCompleted);
        await using var stream = new NetworkStream(theirs);
        await stream.ReadExactlyAsync(received).AsTask().WaitAsync(s_patience);
        await sending.WaitAsync(s_patience);
        Assert.True(bytes.AsSpan().SequenceEqual(received));
        Assert.False(reading.IsCompleted);
        theirs.Send([1]);
        Assert.Equal(SocketError.Success, await reading.WaitAsync(s_patience));

        async Task SendAsync()
        {
            await ours.SendAsync(bytes.AsMemory(0, 1 << 20));
            await ours.SendAsync([.. bytes[(1 << 20)..].Chunk(70_001).Select(static piece => new ArraySegment<byte>(piece))]);
        }
    }

    [Theory]
    [OnlyOn(OsKind.Unix, "a single send that waits for the reader")]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Dispose_WhileBothSidesWait_EndsBothWaits(bool polls)
    {
        (ConnectedSocket ours, _) = await ConnectAsync(polls);
        ours.Socket.SendBufferSize = 8192;
        Task<SocketError> reading = ours.WaitForBytesAsync().AsTask();
        Task sending = ours.SendAsync(new byte[8 << 20]).AsTask();
        ours.Dispose();
        Assert.Equal(SocketError.OperationAborted, await reading.WaitAsync(s_patience));
        await Assert.ThrowsAsync<SocketException>(() => sending.WaitAsync(s_patience));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Stream_GivesAllBytesThenTheEnd_AndAResetAsAnError(bool polls)
    {
        (ConnectedSocket ours, Socket theirs) = await ConnectAsync(polls);
        await using var stream = new ConnectedStream(ours);
        theirs.Send("hello"u8);
        theirs.Shutdown(SocketShutdown.Send);
        Assert.Equal(0, await stream.ReadAsync(Memory<byte>.Empty));
        using var reader = new StreamReader(stream);
        Assert.Equal("hello", await reader.ReadToEndAsync().WaitAsync(s_patience));

        (ours, theirs) = await ConnectAsync(polls);
        await using var reset = new ConnectedStream(ours);
        Task<int> reading = reset.ReadAsync(new byte[1]).AsTask();
        theirs.Close(timeout: 0);
        await Assert.ThrowsAsync<IOException>(() => reading.WaitAsync(s_patience));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Stream_ReadIsCancelled_Throws(bool polls)
    {
        await using var stream = new ConnectedStream((await ConnectAsync(polls)).Ours);
        using var impatient = new CancellationTokenSource();
        Task<int> reading = stream.ReadAsync(new byte[1], impatient.Token).AsTask();
        await impatient.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => reading.WaitAsync(s_patience));
    }

    // As when the disks of the log and the database hang, and those of snapshots and reads, too.
    [Fact]
    [OnlyOn(OsKind.Linux, "epoll")]
    public async Task Readers_BlockEveryThreadThatTheyGet_OtherSocketsAreStillRead()
    {
        using var mayEnd = new ManualResetEventSlim();
        List<Task> readers = [];
        try
        {
            for (int i = 0; i < 8; i++)
            {
                (ConnectedSocket ours, Socket theirs) = await ConnectAsync(polls: true);
                var began = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
                readers.Add(BlockAsync(ours, began));
                theirs.Send([1]);
                await began.Task.WaitAsync(s_patience);
            }
            Assert.Contains(readers, static reader => !reader.IsCompleted);
        }
        finally
        {
            mayEnd.Set();
            await Task.WhenAll(readers).WaitAsync(s_patience);
        }

        async Task BlockAsync(ConnectedSocket socket, TaskCompletionSource began)
        {
            await socket.WaitForBytesAsync().ConfigureAwait(false);
            began.SetResult();
            if (!Thread.CurrentThread.IsThreadPoolThread)
                mayEnd.Wait();
        }
    }

    [Fact]
    [OnlyOn(OsKind.Linux, "a bound port that rejects connections")]
    public async Task Connect_NobodyListens_IsRefused()
    {
        using var reserved = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        reserved.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        SocketException failure = await Assert.ThrowsAsync<SocketException>(
            () => new Dialer { IsForPolling = true }.ConnectAsync(reserved.LocalEndPoint!, CancellationToken.None).AsTask());
        Assert.Equal(SocketError.ConnectionRefused, failure.SocketErrorCode);
    }

    // A listener whose queue is full drops further attempts without a response.
    [Fact]
    [OnlyOn(OsKind.Linux, "a backlog of 0 that drops connections")]
    public async Task Connect_NobodyResponds_TimesOut()
    {
        using var full = new TcpListener(IPAddress.Loopback, 0);
        full.Start(backlog: 0);
        _sockets.Add(await Dialer.Default.ConnectAsync(full.LocalEndpoint, CancellationToken.None));
        Assert.True(full.Server.Poll(s_patience, SelectMode.SelectRead));
        var dialer = new Dialer { IsForPolling = true, Limit = TimeSpan.FromMilliseconds(50) };
        SocketException failure = await Assert.ThrowsAsync<SocketException>(
            () => dialer.ConnectAsync(full.LocalEndpoint, CancellationToken.None).AsTask());
        Assert.Equal(SocketError.TimedOut, failure.SocketErrorCode);
    }

    private async Task<(ConnectedSocket Ours, Socket Theirs)> ConnectAsync(bool polls)
    {
        Socket socket = await new Dialer { IsForPolling = polls }.ConnectAsync(_listener.LocalEndpoint, CancellationToken.None);
        ConnectedSocket ours = polls ? ConnectedSocket.Open(socket) : new RuntimeSocket(socket);
        Socket theirs = await _listener.AcceptSocketAsync();
        _sockets.AddRange(ours, theirs);
        return (ours, theirs);
    }
}
