using System.Buffers;
using System.IO.Pipelines;
using System.Net;
using Etcd.Foundation.Logging;
using Etcd.Foundation.Memory;
using Etcd.Http.Blocks;
using Etcd.Http.Tests.Support;
using Etcd.TestKit;
using Microsoft.AspNetCore.Http;

namespace Etcd.Http.Tests.Blocks;

public sealed class BacklogTests
{
    private static readonly TimeSpan s_limit = TimeSpan.FromMinutes(1);

    [Fact]
    public async Task Exceeded_EvictsTheLargestHolder_AndOthersWaitUntilItHasEnded()
    {
        var memory = new MemoryAccountant(Heaps.WithBacklog(900));
        var evicted = new TaskCompletionSource();
        using ConnectionMemory idle = new(memory, static () => { }), small = new(memory, static () => { }), large = new(memory, evicted.SetResult);

        large.Add(800);
        small.Add(200);

        await evicted.Task.WaitAsync(s_limit);
        Assert.Equal((false, true), (idle.MustWait, small.MustWait));
        Task answering = idle.WaitForRoomAsync().AsTask();
        await large.WaitForRoomAsync().AsTask().WaitAsync(s_limit);
        Assert.False(answering.IsCompleted);
        large.Dispose();
        await answering.WaitAsync(s_limit);
        Assert.Equal((false, 1), (small.MustWait, memory.RejectionsOf(MemoryUse.Backlog)));
    }

    [Fact]
    public async Task Exceeded_OnlyUntilTheEvictorLooks_LetsTheWaitingGoOn()
    {
        // The evictor runs on another thread, so only some rounds give the memory back before it looks.
        for (int round = 0; round < 200; round++)
        {
            using var connection = new ConnectionMemory(new MemoryAccountant(Heaps.WithBacklog(900)), static () => { });
            connection.Add(950);
            Task waiting = connection.WaitForRoomAsync().AsTask();

            connection.Add(-100);

            await waiting.WaitAsync(s_limit);
        }
    }

    [Theory]
    [InlineData(1, 1)]
    [InlineData(2, 0)]
    public async Task Requests_ThatHaveEnded_DoNotCount(int major, int minor)
    {
        await using TestHost server = await TestHost.StartAsync(EchoAsync, WithBacklog(1 << 20));
        server.Client.DefaultRequestVersion = new Version(major, minor);
        for (int i = 0; i < 200; i++)
        {
            using HttpResponseMessage answer = await server.Client.PostAsync("/", new ByteArrayContent(new byte[50_000]));
            Assert.Equal(50_000, (await answer.Content.ReadAsByteArrayAsync()).Length);
        }
    }

    [Theory]
    [InlineData(1, 1)]
    [InlineData(2, 0)]
    public async Task Request_ThatHoldsTooMuch_LosesItsConnection_AndTheNextIsServed(int major, int minor)
    {
        var lines = new LogLines();
        await using TestHost server = await TestHost.StartAsync(EchoAsync, WithBacklog(1 << 20, new Logger(lines, LogLevel.Warn, TimeProvider.System)));
        server.Client.DefaultRequestVersion = new Version(major, minor);

        await Assert.ThrowsAsync<HttpRequestException>(() => server.Client.PostAsync("/", new ByteArrayContent(new byte[16 << 20])).WaitAsync(s_limit));

        using HttpResponseMessage next = await server.Client.PostAsync("/", new ByteArrayContent(new byte[50_000])).WaitAsync(s_limit);
        Assert.Equal(HttpStatusCode.OK, next.StatusCode);
        Assert.Contains("cut off the slowest clients", Assert.Single(lines.All), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(1, 1)]
    [InlineData(2, 0)]
    public async Task LongHeaders_Count(int major, int minor)
    {
        await using TestHost server = await TestHost.StartAsync(static context => Task.Delay(Timeout.Infinite, context.RequestAborted), WithBacklog(100_000));
        server.Client.DefaultRequestVersion = new Version(major, minor);
        for (int i = 0; i < 50; i++)
            server.Client.DefaultRequestHeaders.Add($"x-{i}", new string('v', 1000));

        await Assert.ThrowsAsync<HttpRequestException>(() => server.Client.GetAsync("/").WaitAsync(s_limit));
    }

    [Fact]
    public async Task Response_ThatIsReadyWhileAnotherFillsTheBacklog_IsSentWithoutAFurtherFrame()
    {
        var memory = new MemoryAccountant(Heaps.WithBacklog(1 << 20));
        using var other = new ConnectionMemory(memory, static () => { });
        await using TestHost server = await TestHost.StartAsync(RespondAsync, new() { Memory = memory });
        server.Client.DefaultRequestVersion = new Version(2, 0);

        Assert.Equal(20_000, (await server.Client.GetByteArrayAsync("/").WaitAsync(TimeSpan.FromSeconds(20))).Length);

        Task RespondAsync(HttpContext context)
        {
            context.Response.BodyWriter.Write(new byte[20_000]);
            other.Add(2 << 20);
            return Task.CompletedTask;
        }
    }

    [Fact]
    public void QuickAnswer_CountsUntilItIsSent()
    {
        var accountant = new MemoryAccountant();
        using var memory = new ConnectionMemory(accountant, static () => { });
        var reply = new Http1Reply(new ClientConnection { Memory = memory });
        reply.Begin(new QuickHead(200, []));

        reply.Write(new byte[30_000]);
        Assert.InRange(accountant.BytesOf(MemoryUse.Backlog), reply.Finish().Length, 65_536);

        reply.Shrink();
        Assert.Equal(0, accountant.BytesOf(MemoryUse.Backlog));
    }

    private static HttpLimits WithBacklog(long bytes, Logger? log = null) => new() { Memory = new MemoryAccountant(Heaps.WithBacklog(bytes), log) };

    /// <summary>Leaves the body with the connection until it is whole.</summary>
    private static async Task EchoAsync(HttpContext context)
    {
        PipeReader body = context.Request.BodyReader;
        ReadResult read;
        while (!(read = await body.ReadAsync()).IsCompleted)
            body.AdvanceTo(read.Buffer.Start, read.Buffer.End);
        long length = read.Buffer.Length;
        body.AdvanceTo(read.Buffer.End);
        await context.Response.BodyWriter.WriteAsync(new byte[length]);
    }
}
