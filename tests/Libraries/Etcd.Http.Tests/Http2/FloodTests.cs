using System.Buffers;
using System.IO.Pipelines;
using Etcd.Foundation.Memory;
using Etcd.Http.Blocks;
using Etcd.Http.Http2;
using Etcd.Http.Http2.Frames;
using Etcd.Http.Http2.Headers;
using Etcd.Http.Http2.Streams;
using Etcd.Http.Tests.Http2.Support;
using Etcd.Http.Tests.Support;
using Etcd.TestKit.Fakes;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Time.Testing;

namespace Etcd.Http.Tests.Http2;

/// <summary>Valid frames that are cheap for the client. What the process allocates is measured, so no other test runs meanwhile.</summary>
[CollectionDefinition(nameof(FloodTests), DisableParallelization = true)]
[Collection(nameof(FloodTests))]
public sealed class FloodTests
{
    private const FrameFlags Whole = FrameFlags.EndHeaders | FrameFlags.EndStream;
    private const byte FirstEntry = 0x80 | 62;

    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(30);
    private static readonly byte[] s_zeroWindow = [0, 4, 0, 0, 0, 0];

    /// <summary>A field of 4,000 bytes that enters the table.</summary>
    private static readonly byte[] s_longField = [0x40, 1, (byte)'x', 0x7f, 0xa1, 0x1e, .. Enumerable.Repeat((byte)'v', 4000)];

    private readonly MemoryAccountant _accountant = new();

    [Theory]
    [InlineData(0, false)]
    [InlineData(1, false)]
    [InlineData(0, true)]
    public async Task Data_InTinyFrames_TakesMemoryForItsBytesAlone(int bytes, bool isPadded)
    {
        const int Frames = 200_000;
        var started = new TaskCompletionSource<Http2Stream>(TaskCreationOptions.RunContinuationsAsynchronously);
        await using TestConnection client = await OpenAsync(started.SetResult);
        await client.SendAsync(FrameType.Headers, FrameFlags.EndHeaders, 1, TestConnection.Get);
        Http2Stream stream = await started.Task.WaitAsync(s_patience);
        byte[] frame = TestConnection.Frame(FrameType.Data, isPadded ? FrameFlags.Padded : default, 1, new byte[isPadded ? 1 : bytes]);
        byte[] thousand = Join(1000, _ => frame);

        long before = GC.GetTotalAllocatedBytes(precise: true);
        for (int i = 0; i < Frames / 1000; i++)
            await client.SendAsync(thousand);
        await client.SendAsync(FrameType.Data, FrameFlags.EndStream, 1, []);
        await client.PingAsync();

        Assert.InRange(GC.GetTotalAllocatedBytes(precise: true) - before, 0, Frames * 12); // Any object takes 24.
        Assert.True(stream.OpenBody().TryRead(out ReadResult body));
        Assert.Equal(Frames * bytes, body.Buffer.Length);
        int pieces = 0;
        foreach (ReadOnlyMemory<byte> _ in body.Buffer)
            pieces++;
        Assert.InRange(pieces, 0, 2 + (Frames * bytes / 1000));
        stream.Begin(new HeaderList(200));
        stream.End();
    }

    [Fact]
    public async Task Data_OfRequestsCancelledBeforeTheyBegin_StopsCounting()
    {
        await using TestConnection client = await OpenAsync(Respond);
        for (int id = 1; id < 400; id += 2)
        {
            await client.SendAsync(
            [
                .. TestConnection.Frame(FrameType.Headers, FrameFlags.EndHeaders, id, TestConnection.Get),
                .. TestConnection.Frame(FrameType.Data, FrameFlags.None, id, new byte[2000]),
                .. TestConnection.Frame(FrameType.ResetStream, FrameFlags.None, id, new byte[4]),
            ]);
        }
        await client.PingAsync();
        await client.PingAsync();
        Assert.InRange(_accountant.BytesOf(MemoryUse.Backlog), 0, 2 * Block.Capacity);
    }

    [Fact]
    public async Task Data_UnreadWhenAZeroWindowHoldsTheResponse_IsNotKept()
    {
        var started = new TaskCompletionSource<Http2Stream>(TaskCreationOptions.RunContinuationsAsynchronously);
        await using TestConnection client = await TestConnection.OpenAsync(
            stream => Task.FromResult(started.TrySetResult(stream)), new HttpLimits { StreamWindowBytes = 16 << 20 }, s_zeroWindow);
        await client.SendAsync(FrameType.Headers, FrameFlags.EndHeaders, 1, TestConnection.Get);
        Http2Stream open = await started.Task.WaitAsync(s_patience);
        byte[] data = Join(32, static _ => TestConnection.Frame(FrameType.Data, FrameFlags.None, 1, new byte[1000]));
        for (int i = 0; i < 500; i++)
            await client.SendAsync(data);
        await client.PingAsync();

        long before = GC.GetTotalMemory(forceFullCollection: true);
        Respond(open);

        Assert.InRange(before - GC.GetTotalMemory(forceFullCollection: true), 8_000_000, long.MaxValue);
    }

    [Fact]
    public async Task Headers_ExpandedUnderAZeroWindow_CountUntilTheirStreamsEnd()
    {
        const int Requests = 100, Repeats = 15;
        await using TestConnection client = await OpenAsync(Respond, s_zeroWindow);
        await client.SendAsync(Join(Requests, static id => TestConnection.Frame(
            FrameType.Headers, Whole, id,
            [.. TestConnection.Get, .. id == 1 ? s_longField : [], .. Enumerable.Repeat(FirstEntry, Repeats)])));
        for (int i = 0; i < Requests; i++)
            await client.ReceiveAsync(FrameType.Headers);
        Assert.InRange(_accountant.BytesOf(MemoryUse.Backlog), Requests * Repeats * 4000, long.MaxValue);

        await client.SendAsync(FrameType.Settings, FrameFlags.None, 0, [0, 4, 0, 0, 0, 1]);
        for (int i = 0; i < Requests; i++)
            await client.ReceiveAsync(FrameType.Data);
        await client.PingAsync();
        Assert.InRange(_accountant.BytesOf(MemoryUse.Backlog), 0, 100_000);
    }

    [Fact]
    public async Task Headers_ThatResponsesQuote_DoNotFillTheQueue()
    {
        await using TestConnection client = await OpenAsync(
            stream =>
            {
                stream.Begin(new HeaderList(400, stream.Head.Fields));
                stream.End();
            },
            s_zeroWindow);
        await client.SendAsync(Join(3000, static id => TestConnection.Frame(
            FrameType.Headers, FrameFlags.EndHeaders, id, [.. TestConnection.Get, .. id == 1 ? s_longField : [FirstEntry]])));
        int responses = 0;
        for (int resets = 0; resets < 3000;)
        {
            Frame frame = (await client.ReceiveAsync().WaitAsync(s_patience))!;
            responses += frame.Type == FrameType.Headers ? 1 : 0;
            resets += frame.Type == FrameType.ResetStream ? 1 : 0;
        }
        Assert.InRange(responses, 1, 300);
        await client.PingAsync();
    }

    [Fact]
    public async Task Headers_OfOneNameRepeated_TakeLinearMemory()
    {
        await using TestHost server = await TestHost.StartAsync(
            static context => context.Response.WriteAsync($"{context.Request.Headers["x"].Count}"));
        using RawHttp2 client = await RawHttp2.ConnectAsync(server.EndPoint);
        long allocated = 0;
        for (int id = 1; id <= 3; id += 2) // The first warms up.
        {
            long before = GC.GetTotalAllocatedBytes(precise: true);
            await client.SendAsync(
                RawHttp2.Headers, 5, id, [.. TestConnection.Get, 0x40, 1, (byte)'x', 1, (byte)'v', .. Enumerable.Repeat(FirstEntry, 1899)]);
            byte[]? body;
            while ((body = await client.ReceiveUntilAsync(RawHttp2.Data).WaitAsync(s_patience)) is [])
                continue;
            Assert.Equal("1900"u8.ToArray(), body);
            allocated = GC.GetTotalAllocatedBytes(precise: true) - before;
        }
        Assert.InRange(allocated, 0, 2_000_000);
    }

    [Fact]
    public async Task Request_Unfinished_StartsAlthoughOthersKeepComing()
    {
        List<int> started = [];
        await using TestConnection client = await OpenAsync(stream =>
        {
            started.Add(stream.Id);
            Respond(stream);
        });
        await client.SendAsync(Join(
            1000, static id => TestConnection.Frame(FrameType.Headers, id == 1 ? FrameFlags.EndHeaders : Whole, id, TestConnection.Get)));
        for (int i = 0; i < 1000; i++)
            await client.ReceiveAsync(FrameType.Headers);
        Assert.InRange(started.IndexOf(1), 0, 200);
    }

    /// <summary>With a turn for each stream after each frame, this would be 2 billion turns.</summary>
    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public async Task WindowUpdates_WithManyStreamsHeldBack_TakeNoTimeForEachStream(byte window)
    {
        const int Requests = 100_000;
        await using TestConnection client = await OpenAsync(Respond, [0, 4, 0, 0, 0, window], unreadBytes: 16 << 20);
        await client.SendAsync(Join(Requests, static id => TestConnection.Frame(FrameType.Headers, Whole, id, TestConnection.Get)));
        await client.PingAsync();
        await client.SendAsync(Join(20_000, static _ => TestConnection.Frame(FrameType.WindowUpdate, FrameFlags.None, 0, [0, 0, 0, 1])))
            .WaitAsync(s_patience);
        await client.PingAsync();
    }

    [Fact]
    public async Task Settings_ThatResizeManyStreamsOverAndOver_EndTheConnection()
    {
        await using TestConnection client = await TestConnection.OpenAsync(static _ => Task.CompletedTask, clock: new FakeTimeProvider());
        await client.SendAsync(Join(2000, static id => TestConnection.Frame(FrameType.Headers, Whole, id, TestConnection.Get)));
        await client.SendAsync(Join(400, Resize));
        await client.PingAsync();
        await client.SendAsync(Join(400, Resize));
        Assert.Equal(ErrorCode.EnhanceYourCalm, (await client.ReceiveAsync(FrameType.GoAway)).Code);

        static byte[] Resize(int number) => TestConnection.Frame(FrameType.Settings, FrameFlags.None, 0, [0, 4, 0, 0, 0, (byte)number]);
    }

    private static void Respond(Http2Stream stream)
    {
        stream.Begin(new HeaderList(200));
        stream.Write("a"u8);
        stream.End();
    }

    /// <param name="frame">Gets 1, 3, 5 and so on.</param>
    private static byte[] Join(int count, Func<int, byte[]> frame) => [.. Enumerable.Range(0, count).SelectMany(i => frame((2 * i) + 1))];

    private Task<TestConnection> OpenAsync(Action<Http2Stream> serve, byte[]? settings = null, int unreadBytes = 1 << 20) =>
        TestConnection.OpenAsync(
            stream =>
            {
                serve(stream);
                return Task.CompletedTask;
            },
            new HttpLimits { Memory = _accountant }, settings, unreadBytes);
}
