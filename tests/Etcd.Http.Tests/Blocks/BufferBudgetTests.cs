using System.Buffers;
using System.IO.Pipelines;
using System.Net;
using System.Threading.Channels;
using Etcd.Foundation.Logging;
using Etcd.Http.Blocks;
using Etcd.Http.Tests.Support;
using Microsoft.AspNetCore.Http;

namespace Etcd.Http.Tests.Blocks;

public sealed class BufferBudgetTests
{
    private static readonly TimeSpan s_limit = TimeSpan.FromMinutes(1);

    [Fact]
    public async Task Exceeded_CutsOffTheLargestHolder_AndOthersWaitUntilItHasEnded()
    {
        var budget = new BufferBudget(800, Logger.None);
        var cutOff = Channel.CreateUnbounded<ConnectionMemory>();
        using ConnectionMemory idle = new(budget), small = new(budget), large = new(budget);
        foreach (ConnectionMemory connection in (ConnectionMemory[])[idle, small, large])
            budget.Join(connection, () => cutOff.Writer.TryWrite(connection));

        large.Add(700);
        small.Add(200);

        Assert.Same(large, await cutOff.Reader.ReadAsync().AsTask().WaitAsync(s_limit));
        Assert.Equal((false, true), (idle.MustWait, small.MustWait));
        Task answering = idle.WaitForRoomAsync().AsTask();
        await large.WaitForRoomAsync().AsTask().WaitAsync(s_limit);
        Assert.False(answering.IsCompleted);
        large.Dispose();
        await answering.WaitAsync(s_limit);
        large.Add(-700); // A block that comes back late.
        Assert.Equal((200, false, 0), (budget.Bytes, small.MustWait, cutOff.Reader.Count));
    }

    [Theory]
    [InlineData(1, 1)]
    [InlineData(2, 0)]
    public async Task Requests_ThatHaveEnded_DoNotCount(int major, int minor)
    {
        await using TestHost server = await TestHost.StartAsync(EchoAsync, new HttpLimits { MaxBufferedBytes = 1 << 20 });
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
        await using TestHost server = await TestHost.StartAsync(EchoAsync, new HttpLimits { MaxBufferedBytes = 1 << 20 }, log: new Logger(lines, LogLevel.Warn, TimeProvider.System));
        server.Client.DefaultRequestVersion = new Version(major, minor);

        await Assert.ThrowsAsync<HttpRequestException>(() => server.Client.PostAsync("/", new ByteArrayContent(new byte[16 << 20])).WaitAsync(s_limit));

        using HttpResponseMessage next = await server.Client.PostAsync("/", new ByteArrayContent(new byte[50_000])).WaitAsync(s_limit);
        Assert.Equal(HttpStatusCode.OK, next.StatusCode);
        Assert.Contains("closed the connections that hold most", Assert.Single(lines.All), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(1, 1)]
    [InlineData(2, 0)]
    public async Task LongHeaders_Count(int major, int minor)
    {
        await using TestHost server = await TestHost.StartAsync(static context => Task.Delay(Timeout.Infinite, context.RequestAborted), new HttpLimits { MaxBufferedBytes = 100_000 });
        server.Client.DefaultRequestVersion = new Version(major, minor);
        for (int i = 0; i < 50; i++)
            server.Client.DefaultRequestHeaders.Add($"x-{i}", new string('v', 1000));

        await Assert.ThrowsAsync<HttpRequestException>(() => server.Client.GetAsync("/").WaitAsync(s_limit));
    }

    [Fact]
    public void QuickAnswer_CountsUntilItIsSent()
    {
        using var memory = new ConnectionMemory(new BufferBudget(1 << 20, Logger.None));
        var reply = new Http1Reply(memory);
        reply.Begin(new QuickHead(200, []));

        reply.Write(new byte[30_000]);
        Assert.InRange(memory.Bytes, reply.Finish().Length, 65_536);

        reply.Shrink();
        Assert.Equal(0, memory.Bytes);
    }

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
