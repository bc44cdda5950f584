using System.Buffers.Binary;
using System.IO.Compression;
using Etcd.Foundation.Memory;
using Etcd.Grpc.Server.Tests.Support;
using Etcd.Protocol.Errors;
using Etcd.TestKit;

namespace Etcd.Grpc.Server.Tests;

/// <summary>More large requests at once than the limit allows.</summary>
public sealed class LargeRequestTests
{
    private const int LargeBytes = 100_000;

    [Fact]
    public async Task LargeCalls_WaitForTheirTurn_AndSmallOnesPass()
    {
        var goOn = new TaskCompletionSource();
        int running = 0;
        async ValueTask<GrpcStatus> HoldAsync(ServerCall call)
        {
            if (call.Message.Length < LargeBytes)
                return await TestServer.EchoAsync(call);
            Assert.Equal(1, Interlocked.Increment(ref running));
            await goOn.Task;
            Interlocked.Decrement(ref running);
            return await TestServer.EchoAsync(call);
        }
        var options = await WithMemoryForOneAsync(LargeBytes);
        await using TestServer server = await TestServer.StartAsync([new("test.Hold", "Unary", MethodKind.Unary, HoldAsync)], options);
        byte[] frame = FrameOf(LargeBytes);
        Task<Reply>[] large = [.. Enumerable.Range(0, 3).Select(_ => Reply.PostAsync(server.Client, "/test.Hold/Unary", frame))];
        for (int i = 0; i < 20; i++)
            Assert.Equal(StatusCode.Ok, (await Reply.PostAsync(server.Client, "/test.Hold/Unary", Reply.Frame(1))).Code);
        Assert.DoesNotContain(large, static call => call.IsCompleted);
        goOn.SetResult();
        foreach (Reply reply in await Task.WhenAll(large))
        {
            Assert.Equal(StatusCode.Ok, reply.Code);
            Assert.Equal(frame, reply.Body);
        }
    }

    [Theory]
    [InlineData(MethodKind.Unary)]
    [InlineData(MethodKind.BidiStreaming)]
    public async Task LargeCalls_ManyOnOneConnection_LeaveItsWindowToTheOneWhoseTurnItIs(MethodKind kind)
    {
        var options = await WithMemoryForOneAsync(1_000_000);
        await using TestServer server = await TestServer.StartAsync([new("test.Many", "Call", kind, kind == MethodKind.Unary ? TestServer.EchoAsync : TestServer.EchoStreamAsync)], options);
        byte[] frame = FrameOf(1_000_000);
        Reply[] replies = await Task.WhenAll(Enumerable.Range(0, 20).Select(_ => Reply.PostAsync(server.Client, "/test.Many/Call", frame)));
        Assert.All(replies, reply => Assert.Equal((StatusCode.Ok, frame.Length), (reply.Code, reply.Body.Length)));
    }

    [Theory]
    [InlineData(LargeBytes, false)]
    [InlineData(LargeBytes, true)]
    [InlineData(60_000, false)]
    [InlineData(60_000, true)]
    [InlineData(15_000, false)]
    public async Task Calls_MoreThanMemoryHolds_AreRefusedUntilTheOthersEnd(int bytes, bool isCompressed)
    {
        var goOn = new TaskCompletionSource();
        async ValueTask<GrpcStatus> HoldAsync(ServerCall call)
        {
            await goOn.Task;
            return await TestServer.EchoAsync(call);
        }
        var options = new GrpcServerOptions { Memory = new MemoryAccountant(Heaps.WithSessions(400_000)) };
        options.Memory.Charge(MemoryUse.Backlog, int.MinValue); // In so small a heap, one connection's window would fill it.
        await using TestServer server = await TestServer.StartAsync([new("test.Hold", "Unary", MethodKind.Unary, HoldAsync)], options);
        Task<Reply> CallAsync() => Reply.PostAsync(server.Client, "/test.Hold/Unary", FrameOf(bytes, isCompressed), ("grpc-encoding", isCompressed ? "gzip" : "identity"));

        Task<Reply>[] calls = [.. Enumerable.Range(0, 30).Select(_ => CallAsync())];
        Reply first = await await Task.WhenAny(calls).WaitAsync(TimeSpan.FromMinutes(1));
        goOn.SetResult();
        Assert.Equal(StatusCode.ResourceExhausted, first.Code);
        Assert.Contains(await Task.WhenAll(calls), static reply => reply.Code == StatusCode.Ok);
        Assert.Equal(StatusCode.Ok, (await CallAsync()).Code);
    }

    [Fact]
    public async Task Stream_CountsItsLastMessageAlone()
    {
        var options = new GrpcServerOptions { Memory = new MemoryAccountant().LeaveSessions(SessionKind.Bulk, 100_000) };
        await using TestServer server = await TestServer.StartAsync([new("test.Echo", "Stream", MethodKind.BidiStreaming, TestServer.EchoStreamAsync)], options);
        byte[] many = [.. Enumerable.Repeat(FrameOf(30_000), 10).SelectMany(static frame => frame)];
        Assert.Equal(StatusCode.ResourceExhausted, (await Reply.PostAsync(server.Client, "/test.Echo/Stream", FrameOf(60_000))).Code);
        Assert.Equal(many, (await Reply.PostAsync(server.Client, "/test.Echo/Stream", many)).Body);
    }

    private static async Task<GrpcServerOptions> WithMemoryForOneAsync(int messageBytes)
    {
        // Small enough for the least window.
        var memory = new MemoryAccountant(192 << 20);
        await memory.LeaveLargeWorkAsync(3 * messageBytes);
        return new GrpcServerOptions { Memory = memory };
    }

    private static byte[] FrameOf(int bytes, bool isCompressed = false)
    {
        var message = new MemoryStream();
        using (Stream writer = isCompressed ? new GZipStream(message, CompressionLevel.Optimal) : message)
            writer.Write(new byte[bytes]);
        byte[] frame = [Convert.ToByte(isCompressed), 0, 0, 0, 0, .. message.ToArray()];
        BinaryPrimitives.WriteInt32BigEndian(frame.AsSpan(1), frame.Length - 5);
        return frame;
    }
}
