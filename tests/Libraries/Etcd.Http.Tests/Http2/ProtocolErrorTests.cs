using Etcd.Http.Http2;
using Etcd.Http.Http2.Frames;
using Etcd.Http.Http2.Headers;
using Etcd.Http.Http2.Streams;
using Etcd.Http.Tests.Http2.Support;
using Etcd.TestKit;

namespace Etcd.Http.Tests.Http2;

/// <summary>Clients that break a rule of RFC 9113, or try to cost us more than them.</summary>
public sealed class ProtocolErrorTests
{
    private const byte Data = 0, Headers = 1, Priority = 2, Reset = 3, Settings = 4, Push = 5, Ping = 6, GoAway = 7, Window = 8, Continuation = 9;

    // Stream 1 is open and waits; payloads in hexadecimal.
    [Theory]
    [InlineData(Data, 0, 0, "00", ErrorCode.ProtocolError)]
    [InlineData(Data, 0, 5, "00", ErrorCode.ProtocolError)]
    [InlineData(Data, 8, 1, "0200", ErrorCode.ProtocolError)] // More padding than payload.
    [InlineData(Data, 8, 1, "", ErrorCode.ProtocolError)]
    [InlineData(Headers, 4, 0, "828486", ErrorCode.ProtocolError)]
    [InlineData(Headers, 4, 2, "828486", ErrorCode.ProtocolError)]
    [InlineData(Headers, 4, 3, "80", ErrorCode.CompressionError)]
    [InlineData(Headers, 0x24, 3, "0000", ErrorCode.FrameSizeError)]
    [InlineData(Priority, 0, 0, "0000000000", ErrorCode.ProtocolError)]
    [InlineData(Priority, 0, 1, "00000003", ErrorCode.FrameSizeError)]
    [InlineData(Priority, 0, 3, "0000000100", null)]
    [InlineData(Reset, 0, 0, "00000000", ErrorCode.ProtocolError)]
    [InlineData(Reset, 0, 3, "00000000", null)] // Never opened, see RequestTests.
    [InlineData(Reset, 0, 1, "000000", ErrorCode.FrameSizeError)]
    [InlineData(Settings, 0, 1, "", ErrorCode.ProtocolError)]
    [InlineData(Settings, 0, 0, "0000", ErrorCode.FrameSizeError)]
    [InlineData(Settings, 1, 0, "000400000000", ErrorCode.FrameSizeError)]
    [InlineData(Settings, 0, 0, "000200000002", ErrorCode.ProtocolError)]
    [InlineData(Settings, 0, 0, "000480000000", ErrorCode.FlowControlError)]
    [InlineData(Settings, 0, 0, "000500000001", ErrorCode.ProtocolError)]
    [InlineData(Settings, 0, 0, "00047fffffff", null)]
    [InlineData(Push, 4, 1, "00000002828486", ErrorCode.ProtocolError)]
    [InlineData(Ping, 0, 1, "0000000000000000", ErrorCode.ProtocolError)]
    [InlineData(Ping, 0, 0, "00", ErrorCode.FrameSizeError)]
    [InlineData(GoAway, 0, 1, "0000000000000000", ErrorCode.ProtocolError)]
    [InlineData(Window, 0, 0, "00000000", ErrorCode.ProtocolError)]
    [InlineData(Window, 0, 0, "7fffffff", ErrorCode.FlowControlError)]
    [InlineData(Window, 0, 3, "00000001", ErrorCode.ProtocolError)]
    [InlineData(Window, 0, 0, "00", ErrorCode.FrameSizeError)]
    [InlineData(Continuation, 4, 1, "82", ErrorCode.ProtocolError)]
    [InlineData(77, 0xff, 9, "00", null)] // Unknown frames are ignored.
    public async Task Frame_AgainstTheRules_EndsTheConnection(byte type, byte flags, int stream, string payload, ErrorCode? expected)
    {
        await using TestConnection client = await TestConnection.OpenAsync(WaitAsync);
        await client.SendAsync(FrameType.Headers, FrameFlags.EndHeaders, 1, TestConnection.Get);
        await client.SendAsync((FrameType)type, (FrameFlags)flags, stream, Convert.FromHexString(payload));
        if (expected is null)
        {
            await client.PingAsync();
            return;
        }
        Assert.Equal(expected, (await client.ReceiveAsync(FrameType.GoAway)).Code);
        Assert.StartsWith($"closed a connection remote-addr=127.0.0.1:7 reason={expected}: ", Assert.Single(client.Log.All));
        await client.FinishSendingAsync();
        Assert.Null(await client.ReceiveAsync());
    }

    [Theory]
    [InlineData(Headers, 5, 3, "82", ErrorCode.ProtocolError)] // No path.
    [InlineData(Headers, 4, 1, "0001610162", ErrorCode.ProtocolError)] // Trailers that do not end the stream.
    [InlineData(Headers, 0x25, 3, "8000000300828486", ErrorCode.ProtocolError)] // It depends on itself, as do the next two.
    [InlineData(Priority, 0, 1, "0000000100", ErrorCode.ProtocolError)]
    [InlineData(Priority, 0, 3, "0000000300", ErrorCode.ProtocolError)]
    [InlineData(Window, 0, 1, "00000000", ErrorCode.ProtocolError)]
    [InlineData(Window, 0, 1, "7fffffff", ErrorCode.FlowControlError)]
    public async Task Frame_AgainstTheRulesOfItsStream_EndsThatStream(byte type, byte flags, int stream, string payload, ErrorCode expected)
    {
        await using TestConnection client = await TestConnection.OpenAsync(WaitAsync);
        await client.SendAsync(FrameType.Headers, FrameFlags.EndHeaders, 1, TestConnection.Get);
        await client.SendAsync((FrameType)type, (FrameFlags)flags, stream, Convert.FromHexString(payload));
        Frame reset = await client.ReceiveAsync(FrameType.ResetStream);
        Assert.Equal((stream, expected), (reset.Stream, reset.Code));
        await client.PingAsync();
    }

    [Fact]
    public async Task Data_AfterTheEndOfTheRequest_IsRefused()
    {
        await using TestConnection client = await TestConnection.OpenAsync(WaitAsync);
        await client.RequestAsync(1, [1]);
        await client.SendAsync(FrameType.Data, FrameFlags.None, 1, [2]);
        Assert.Equal(ErrorCode.StreamClosed, (await client.ReceiveAsync(FrameType.ResetStream)).Code);
    }

    [Theory]
    [InlineData("ended", Data)]
    [InlineData("ended", Headers)]
    [InlineData("cancelled", Data)]
    [InlineData("cancelled", Headers)]
    [InlineData("skipped", Headers)]
    public async Task Frame_OnAStreamThatTheClientHasClosed_IsAnError(string how, byte type)
    {
        await using TestConnection client = await TestConnection.OpenAsync(RespondAsync);
        FrameFlags end = how == "cancelled" ? FrameFlags.None : FrameFlags.EndStream;
        await client.SendAsync(FrameType.Headers, FrameFlags.EndHeaders | end, how == "skipped" ? 3 : 1, TestConnection.Get);
        await client.ReceiveAsync(how == "cancelled" ? FrameType.ResetStream : FrameType.Headers);
        if (how == "cancelled")
            await client.SendNumberAsync(FrameType.ResetStream, 1, (int)ErrorCode.Cancel);

        await client.SendAsync((FrameType)type, FrameFlags.EndHeaders | FrameFlags.EndStream, 1, TestConnection.Get);

        Frame error = await client.ReceiveAsync(type == Data ? FrameType.ResetStream : FrameType.GoAway);
        Assert.Equal(type == Data ? ErrorCode.StreamClosed : ErrorCode.ProtocolError, error.Code);
    }

    [Fact]
    public async Task Frames_OnTheirWayWhenTheServerResetTheStream_AreIgnored()
    {
        await using TestConnection client = await TestConnection.OpenAsync(RespondAsync);
        await client.SendAsync(FrameType.Headers, FrameFlags.EndHeaders, 1, TestConnection.Get);
        Assert.Equal(ErrorCode.NoError, (await client.ReceiveAsync(FrameType.ResetStream)).Code);

        await client.SendAsync(FrameType.Data, FrameFlags.None, 1, [1]);
        await client.SendAsync(FrameType.Headers, FrameFlags.EndHeaders | FrameFlags.EndStream, 1, TestConnection.Literal("a", "b"));

        await client.SendAsync(FrameType.Ping, FrameFlags.None, 0, new byte[8]);
        Assert.Equal(FrameType.Ping, (await client.ReceiveAsync())!.Type);
    }

    [Theory]
    [InlineData("1", true)]
    [InlineData("3", true)]
    [InlineData("4", false)]
    [InlineData("5", true)]
    [InlineData("four", true)]
    public async Task Body_OfFourBytes_MustMatchItsContentLength(string length, bool isMalformed)
    {
        await using TestConnection client = await TestConnection.OpenAsync(WaitAsync);
        await client.SendAsync(
            FrameType.Headers, FrameFlags.EndHeaders, 1, [.. TestConnection.Get, .. TestConnection.Literal("content-length", length)]);
        await client.SendAsync(FrameType.Data, FrameFlags.None, 1, [1, 2]);
        await client.SendAsync(FrameType.Data, FrameFlags.EndStream, 1, [3, 4]);
        await client.SendAsync(FrameType.Ping, FrameFlags.None, 0, new byte[8]);

        Frame next = (await client.ReceiveAsync())!;
        Assert.Equal(isMalformed, next is { Type: FrameType.ResetStream, Code: ErrorCode.ProtocolError });
    }

    [Fact]
    public async Task Frame_LargerThanAllowed_EndsTheConnection()
    {
        await using TestConnection client = await TestConnection.OpenAsync(WaitAsync);
        await client.SendAsync([0, 0x40, 1, 0, 0, 0, 0, 0, 1]);
        Assert.Equal(ErrorCode.FrameSizeError, (await client.ReceiveAsync(FrameType.GoAway)).Code);
    }

    [Theory]
    [InlineData("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n", Ping)]
    [InlineData("PRI * HTTP/2.0\r\n\r\nSM\r\n\rX", Settings)]
    public async Task Beginning_ThatIsNoHttp2_EndsTheConnection(string preface, byte first)
    {
        await using var client = new TestConnection(WaitAsync);
        await client.SendAsync([.. preface.Select(static letter => (byte)letter), .. TestConnection.Frame((FrameType)first, FrameFlags.None, 0, new byte[first == Ping ? 8 : 0])]);
        Assert.Equal(ErrorCode.ProtocolError, (await client.ReceiveAsync(FrameType.GoAway)).Code);
    }

    /// <summary>CVE-2024-27316 and its kin: header blocks without end, in frames that cost their sender nothing.</summary>
    [Theory]
    [InlineData(0)]
    [InlineData(1000)]
    public async Task Headers_WithoutEnd_EndTheConnection(int frameBytes)
    {
        await using TestConnection client = await TestConnection.OpenAsync(WaitAsync);
        await client.SendAsync(FrameType.Headers, FrameFlags.None, 1, [0x82]);
        for (int i = 0; i < 8000 && !client.Running.IsCompleted; i++)
            await client.SendAsync(FrameType.Continuation, FrameFlags.None, 1, new byte[frameBytes]);
        Assert.Equal(ErrorCode.EnhanceYourCalm, (await client.ReceiveAsync(FrameType.GoAway)).Code);
    }

    [Fact]
    public async Task Headers_NotFinishedInTime_EndTheConnection()
    {
        await using TestConnection client = await TestConnection.OpenAsync(WaitAsync, new HttpLimits { HeaderTimeout = TimeSpan.FromMilliseconds(50) });
        await client.SendAsync(FrameType.Headers, FrameFlags.None, 1, [0x82]);
        Assert.Null(await client.ReceiveAsync());
    }

    [Fact]
    public async Task Client_DoesNotAnswerWhenAsked_IsGone()
    {
        var clock = new ManualTimerClock();
        var limits = new HttpLimits { KeepAliveInterval = TimeSpan.FromSeconds(1), KeepAliveTimeout = TimeSpan.FromDays(1) };
        await using TestConnection client = await TestConnection.OpenAsync(WaitAsync, limits, clock: clock);
        for (int i = 0; i < 3; i++)
        {
            Frame ping = await StepUntilAsync(client.ReceiveAsync(FrameType.Ping), limits.KeepAliveInterval);
            await client.SendAsync(FrameType.Ping, FrameFlags.Ack, 0, ping.Payload);
        }
        while (await StepUntilAsync(client.ReceiveAsync(), limits.KeepAliveTimeout) is { } frame)
            Assert.Equal(FrameType.Ping, frame.Type);

        async Task<T> StepUntilAsync<T>(Task<T> task, TimeSpan step)
        {
            while (await Task.WhenAny(task, Task.Delay(1)) != task)
            {
                clock.Advance(step);
                clock.Fire();
            }
            return await task;
        }
    }

    [Fact]
    public async Task Client_ThatLeavesWithoutFetchingItsAnswer_IsCutOff()
    {
        await using TestConnection client = await TestConnection.OpenAsync(
            static stream =>
            {
                stream.Begin(new HeaderList(200));
                stream.GetSpan(50_000);
                stream.Advance(50_000);
                stream.End();
                return Task.CompletedTask;
            },
            new HttpLimits { FarewellTimeout = TimeSpan.FromMilliseconds(50) }, unreadBytes: 1000);
        await client.RequestAsync(1);
        await client.FinishSendingAsync();
        await client.Running;
    }

    /// <summary>A client that sends requests and reads no answers waits, and goes on once it reads.</summary>
    [Fact]
    public async Task Client_ThatDoesNotRead_IsNotReadEither()
    {
        int started = 0;
        await using TestConnection client = await TestConnection.OpenAsync(
            stream =>
            {
                Interlocked.Increment(ref started);
                stream.Begin(new HeaderList(200));
                stream.GetSpan(1000);
                stream.Advance(1000);
                stream.End();
                return Task.CompletedTask;
            },
            unreadBytes: 1000);
        const int Requests = 20_000;
        await client.SendNumberAsync(FrameType.WindowUpdate, 0, int.MaxValue - 65_535);
        Task sending = Task.Run(async () =>
        {
            for (int i = 0; i < Requests; i++)
                await client.RequestAsync((2 * i) + 1);
        });
        await Wait.UntilAsync(() => Volatile.Read(ref started) != 0);
        await Task.Delay(100);
        Assert.InRange(Volatile.Read(ref started), 1, 1000);
        for (int i = 0; i < Requests; i++)
            await client.ReceiveAsync(FrameType.Data);
        await sending;
    }

    /// <summary>CVE-2023-44487: requests that are given up at once cost their sender nothing, and us the work. Who has too many of them waits.</summary>
    [Fact]
    public async Task Requests_GivenUpAtOnce_AreBounded()
    {
        int running = 0, most = 0, started = 0;
        var mayEnd = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using TestConnection client = await TestConnection.OpenAsync(async stream =>
        {
            started++;
            most = Math.Max(most, Interlocked.Increment(ref running));
            await mayEnd.Task;
            Interlocked.Decrement(ref running);
            stream.Begin(new HeaderList(200));
            stream.End();
        });
        const int Requests = 5000;
        Task sending = Task.Run(async () =>
        {
            for (int i = 0; i < Requests; i++)
            {
                await client.RequestAsync((2 * i) + 1);
                while (Volatile.Read(ref started) <= i)
                    await Task.Yield(); // Given up any sooner, they would not begin.
                await client.SendNumberAsync(FrameType.ResetStream, (2 * i) + 1, (int)ErrorCode.Cancel);
            }
        });
        await Wait.UntilAsync(() => Volatile.Read(ref running) > 1000);
        // Time enough for more, if there were more to come.
        await Task.Delay(100);
        Assert.InRange(Volatile.Read(ref most), 1001, 1002);
        mayEnd.SetResult();
        await sending;
        await client.PingAsync();
        Assert.Equal(Requests, started);
    }

    private static Task RespondAsync(Http2Stream stream)
    {
        stream.Begin(new HeaderList(200));
        stream.End();
        return Task.CompletedTask;
    }

    private static async Task WaitAsync(Http2Stream stream)
    {
        try
        {
            await Task.Delay(Timeout.Infinite, stream.Cancellation);
        }
        catch (OperationCanceledException)
        {
            stream.End();
        }
    }
}
