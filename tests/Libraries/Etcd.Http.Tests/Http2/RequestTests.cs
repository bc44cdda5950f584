using System.IO.Pipelines;
using Etcd.Http.Http2;
using Etcd.Http.Http2.Frames;
using Etcd.Http.Http2.Headers;
using Etcd.Http.Http2.Streams;
using Etcd.Http.Tests.Http2.Support;
using Etcd.TestKit;

namespace Etcd.Http.Tests.Http2;

/// <summary>Requests and answers of a client that keeps the rules.</summary>
public sealed class RequestTests
{
    private static readonly HeaderList s_head = new(200);

    [Fact]
    public async Task Request_ThatArrivesWhole_StartsWithItsContent()
    {
        byte[]? content = null;
        await using TestConnection client = await TestConnection.OpenAsync(stream =>
        {
            content = stream.Content?.ToArray();
            return EchoAsync(stream);
        });
        for (int stream = 1; stream < 9; stream += 2)
        {
            byte[] body = [(byte)stream, 2, 3];
            await client.RequestAsync(stream, body);
            Assert.Equal([0x88], (await client.ReceiveAsync(FrameType.Headers)).Payload);
            Assert.Equal(body, await client.ReceiveBodyAsync(stream));
            Assert.Equal(body, content);
        }
    }

    [Fact]
    public async Task Request_WhoseBodyComesLater_ReadsIt()
    {
        await using TestConnection client = await TestConnection.OpenAsync(EchoAsync);
        await client.SendAsync(FrameType.Headers, FrameFlags.EndHeaders, 1, TestConnection.Get);
        await client.SendAsync(FrameType.Data, FrameFlags.Padded, 1, [2, 10, 11, 0, 0]);
        await client.SendAsync(FrameType.Data, FrameFlags.None, 1, [12]);
        await client.SendAsync(FrameType.Headers, FrameFlags.EndHeaders | FrameFlags.EndStream, 1, TestConnection.Literal("trailer", "x"));
        Assert.Equal([10, 11, 12], await client.ReceiveBodyAsync(1));
    }

    [Fact]
    public async Task Request_WithHeadersInPieces_IsOneRequest()
    {
        await using TestConnection client = await TestConnection.OpenAsync(EchoAsync);
        await client.SendAsync(FrameType.Headers, FrameFlags.EndStream | FrameFlags.Priority, 1, [0, 0, 0, 0, 9, 0x82]);
        await client.SendAsync(FrameType.Continuation, FrameFlags.None, 1, [0x84]);
        await client.SendAsync(FrameType.Continuation, FrameFlags.EndHeaders, 1, [0x86]);
        Assert.Empty(await client.ReceiveBodyAsync(1));
    }

    /// <summary>Many requests in one read are begun in portions. One whose body is still to come must not wait for the client's next byte.</summary>
    [Fact]
    public async Task Request_StillOpen_BeginsBesideAnyNumberOfWholeOnes()
    {
        const int Most = 110;
        for (int whole = Most - 20; whole < Most; whole++)
        {
            var begun = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            await using TestConnection client = await TestConnection.OpenAsync(stream =>
            {
                if (stream.Id == 1)
                    begun.SetResult();
                return Task.CompletedTask;
            });
            await client.SendAsync(
            [
                .. TestConnection.Frame(FrameType.Headers, FrameFlags.EndHeaders, 1, TestConnection.Get),
                .. Enumerable.Range(1, whole).SelectMany(static i => TestConnection.Frame(FrameType.Headers, FrameFlags.EndHeaders | FrameFlags.EndStream, (2 * i) + 1, TestConnection.Get)),
            ]);
            await begun.Task.WaitAsync(Wait.Limit);
        }
    }

    /// <summary>Frames may arrive in any pieces; here byte by byte.</summary>
    [Fact]
    public async Task Request_ByteByByte_IsUnderstood()
    {
        await using TestConnection client = await TestConnection.OpenAsync(EchoAsync);
        foreach (byte part in (byte[])[.. TestConnection.Frame(FrameType.Headers, FrameFlags.EndHeaders, 1, TestConnection.Get), .. TestConnection.Frame(FrameType.Data, FrameFlags.EndStream, 1, [7, 8])])
            await client.SendAsync([part]);
        Assert.Equal([7, 8], await client.ReceiveBodyAsync(1));
    }

    /// <summary>More than any window: the client may go on as the reader looks at what it has.</summary>
    [Fact]
    public async Task Body_LargerThanTheWindows_ArrivesAsTheClientIsAllowed()
    {
        const int Frames = 500, FrameBytes = FrameHeader.MaxPayloadBytes;
        var received = new TaskCompletionSource<long>();
        await using TestConnection client = await TestConnection.OpenAsync(async stream =>
        {
            PipeReader body = stream.OpenBody();
            long bytes = 0;
            while (await body.ReadAsync() is var read)
            {
                bytes += read.Buffer.Length;
                body.AdvanceTo(read.Buffer.End);
                if (read.IsCompleted)
                    break;
            }
            received.SetResult(bytes);
            stream.Begin(s_head);
            stream.End();
        });
        await client.SendAsync(FrameType.Headers, FrameFlags.EndHeaders, 1, TestConnection.Get);
        (long connection, long stream) = (4 * 1024 * 1024, 1024 * 1024);
        for (int i = 0; i < Frames; i++)
        {
            while (connection < FrameBytes || stream < FrameBytes)
            {
                Frame update = await client.ReceiveAsync(FrameType.WindowUpdate);
                int bytes = System.Buffers.Binary.BinaryPrimitives.ReadInt32BigEndian(update.Payload);
                if (update.Stream == 0)
                    connection += bytes;
                else
                    stream += bytes;
            }
            await client.SendAsync(FrameType.Data, i == Frames - 1 ? FrameFlags.EndStream : FrameFlags.None, 1, new byte[FrameBytes]);
            connection -= FrameBytes;
            stream -= FrameBytes;
        }
        Assert.Equal((long)Frames * FrameBytes, await received.Task);
    }

    /// <summary>Padding counts against the windows, and nobody will ever read it (RFC 9113 §6.1).</summary>
    [Fact]
    public async Task Body_WithMorePaddingThanItsWindow_Arrives()
    {
        await using TestConnection client = await TestConnection.OpenAsync(EchoAsync);
        await client.SendAsync(FrameType.Headers, FrameFlags.EndHeaders, 1, TestConnection.Get);
        byte[] padding = [255, .. new byte[255]];
        for (int sent = 0; sent < 2 * 1024 * 1024; sent += padding.Length)
            await client.SendAsync(FrameType.Data, FrameFlags.Padded, 1, padding);
        await client.SendAsync(FrameType.Data, FrameFlags.EndStream, 1, [7]);
        Assert.Equal([7], await client.ReceiveBodyAsync(1));
    }

    /// <summary>A timer that runs on keeps its memory, for as long as the client has asked.</summary>
    [Fact]
    public async Task End_BeforeTheDeadline_StopsItsTimer()
    {
        TimeSpan deadline = TimeSpan.FromMilliseconds(500);
        CancellationToken cancellation = default;
        await using TestConnection client = await TestConnection.OpenAsync(stream =>
        {
            cancellation = stream.Cancellation;
            stream.Begin(s_head);
            stream.CancelAfter(deadline);
            stream.End();
            return Task.CompletedTask;
        });
        await client.RequestAsync(1, [7]);
        await client.ReceiveAsync(FrameType.Headers);

        await Task.Delay(2 * deadline);

        Assert.True(cancellation is { CanBeCanceled: true, IsCancellationRequested: false });
    }

    /// <summary>gRPC's C library does this when a deadline passes before the headers have left.</summary>
    [Fact]
    public async Task Reset_OfAStreamThatWasNeverOpened_IsIgnored()
    {
        await using TestConnection client = await TestConnection.OpenAsync(EchoAsync);
        await client.SendNumberAsync(FrameType.ResetStream, 1, (int)ErrorCode.Cancel);
        await client.RequestAsync(3, [7]);
        Assert.Equal([7], await client.ReceiveBodyAsync(3));
    }

    /// <summary>Only requests that still run count as work for a client that has left them.</summary>
    [Fact]
    public async Task Answers_GivenUpBehindAClosedWindow_DoNotStopTheConnection()
    {
        await using TestConnection client = await TestConnection.OpenAsync(EchoAsync, settings: [0, 4, 0, 0, 0, 0]);
        for (int stream = 1; stream < 2500; stream += 2)
        {
            await client.RequestAsync(stream, [1]);
            await client.ReceiveAsync(FrameType.Headers);
            await client.SendNumberAsync(FrameType.ResetStream, stream, (int)ErrorCode.Cancel);
        }
        await client.PingAsync().WaitAsync(TimeSpan.FromSeconds(20));
    }

    [Fact]
    public async Task Answer_WaitsForTheClientsWindows()
    {
        await using TestConnection client = await TestConnection.OpenAsync(EchoAsync, settings: [0, 4, 0, 0, 0, 10]);
        await client.RequestAsync(1, [.. Enumerable.Range(0, 25).Select(static i => (byte)i)]);
        Assert.Equal(10, (await client.ReceiveAsync(FrameType.Data)).Payload.Length);
        await client.SendNumberAsync(FrameType.WindowUpdate, 1, 3);
        Assert.Equal([10, 11, 12], (await client.ReceiveAsync(FrameType.Data)).Payload);
        // A smaller initial window takes back what streams already have: 0 becomes -5, and 8 more are 3.
        await client.SendAsync(FrameType.Settings, FrameFlags.None, 0, [0, 4, 0, 0, 0, 5]);
        await client.SendNumberAsync(FrameType.WindowUpdate, 1, 8);
        Assert.Equal([13, 14, 15], (await client.ReceiveAsync(FrameType.Data)).Payload);
        await client.SendAsync(FrameType.Settings, FrameFlags.None, 0, [0, 4, 0, 0, 1, 0]);
        Frame last = await client.ReceiveAsync(FrameType.Data);
        Assert.Equal((9, FrameFlags.EndStream), (last.Payload.Length, last.Flags));
    }

    [Theory]
    [InlineData(100, 1)]
    [InlineData(1024, 7)]
    [InlineData(1025, 3)]
    [InlineData(16_384, 5)]
    [InlineData(50_000, 20)]
    [InlineData(200_000, 4)]
    public async Task Answer_OfAnySize_ArrivesWhole(int pieceBytes, int pieces)
    {
        await using TestConnection client = await TestConnection.OpenAsync(async stream =>
        {
            stream.Begin(s_head);
            for (int i = 0; i < pieces; i++)
            {
                stream.GetSpan(pieceBytes)[..pieceBytes].Fill((byte)i);
                stream.Advance(pieceBytes);
                if (i % 2 == 1)
                    await stream.FlushAsync(CancellationToken.None);
            }
            stream.End(new HeaderList(0, new HeaderField("status", "0")));
        });
        await client.SendNumberAsync(FrameType.WindowUpdate, 0, 10_000_000);
        await client.SendAsync(FrameType.Settings, FrameFlags.None, 0, [0, 4, 0x7f, 0, 0, 0]);
        await client.RequestAsync(1);
        byte[] expected = [.. Enumerable.Range(0, pieces).SelectMany(i => Enumerable.Repeat((byte)i, pieceBytes))];
        Assert.Equal(expected, await client.ReceiveBodyAsync(1));
    }

    [Fact]
    public async Task Answer_ClientDoesNotRead_FlushWaits()
    {
        const int PieceBytes = 10_000;
        var written = new TaskCompletionSource<int>();
        await using TestConnection client = await TestConnection.OpenAsync(
            async stream =>
            {
                stream.Begin(s_head);
                ValueTask flushing;
                int pieces = 0;
                do
                {
                    stream.GetSpan(PieceBytes);
                    stream.Advance(PieceBytes);
                    flushing = stream.FlushAsync(CancellationToken.None);
                    pieces++;
                }
                while (flushing.IsCompleted);
                written.SetResult(pieces);
                await flushing;
                stream.End();
            },
            settings: [0, 4, 0x7f, 0, 0, 0], unreadBytes: PieceBytes);
        await client.SendNumberAsync(FrameType.WindowUpdate, 0, int.MaxValue - 65_535);
        await client.RequestAsync(1);
        int expected = await written.Task * PieceBytes;
        Assert.Equal(expected, (await client.ReceiveBodyAsync(1)).Length);
    }

    [Fact]
    public async Task Answer_OverBeforeTheRequest_TellsTheClientToStop()
    {
        await using TestConnection client = await TestConnection.OpenAsync(stream =>
        {
            stream.Begin(s_head);
            stream.End();
            return Task.CompletedTask;
        });
        await client.SendAsync(FrameType.Headers, FrameFlags.EndHeaders, 1, TestConnection.Get);
        Assert.Equal(FrameFlags.EndStream | FrameFlags.EndHeaders, (await client.ReceiveAsync(FrameType.Headers)).Flags);
        Assert.Equal(ErrorCode.NoError, (await client.ReceiveAsync(FrameType.ResetStream)).Code);
        // What was on its way is nobody's mistake.
        await client.SendAsync(FrameType.Data, FrameFlags.None, 1, [1]);
        await client.SendNumberAsync(FrameType.WindowUpdate, 1, 1);
        await client.SendAsync(FrameType.Headers, FrameFlags.EndHeaders | FrameFlags.EndStream, 1, TestConnection.Literal("a", "b"));
        await client.RequestAsync(3);
        Assert.Equal(3, (await client.ReceiveAsync(FrameType.Headers)).Stream);
    }

    [Fact]
    public async Task Answer_ThatFails_IsReset()
    {
        await using TestConnection client = await TestConnection.OpenAsync(async stream =>
        {
            stream.Begin(s_head);
            stream.GetSpan(1);
            stream.Advance(1);
            await stream.FlushAsync(CancellationToken.None);
            stream.Fail();
            stream.End();
        });
        await client.RequestAsync(1);
        Assert.Equal(ErrorCode.InternalError, (await client.ReceiveAsync(FrameType.ResetStream)).Code);
    }

    [Fact]
    public async Task ClientResets_RequestIsCancelled_WhateverItWaitsFor()
    {
        var ends = new List<Task>();
        await using TestConnection client = await TestConnection.OpenAsync(
            stream =>
            {
                ends.Add(stream.Id switch
                {
                    1 => Task.Delay(Timeout.Infinite, stream.Cancellation),
                    3 => stream.OpenBody().ReadAsync().AsTask(),
                    _ => FlushAsync(stream),
                });
                return Task.CompletedTask;
            },
            settings: [0, 4, 0, 0, 0, 0]);
        foreach (int stream in new[] { 1, 3, 5 })
            await client.SendAsync(FrameType.Headers, FrameFlags.EndHeaders, stream, TestConnection.Get);
        await client.PingAsync();
        foreach (int stream in new[] { 1, 3, 5 })
            await client.SendNumberAsync(FrameType.ResetStream, stream, (int)ErrorCode.Cancel);
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => ends[0]);
        await Assert.ThrowsAsync<IOException>(() => ends[1]);
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => ends[2]);

        static async Task FlushAsync(Http2Stream stream)
        {
            stream.Begin(s_head);
            stream.GetSpan(1);
            stream.Advance(1);
            await stream.FlushAsync(CancellationToken.None);
        }
    }

    /// <summary>The work goes on for a while, and must not see another request's bytes in the place of its own.</summary>
    [Fact]
    public async Task ClientResets_RunningRequest_KeepsItsContent()
    {
        const int Bytes = 5000;
        ReadOnlyMemory<byte> first = default;
        await using TestConnection client = await TestConnection.OpenAsync(stream =>
        {
            if (stream.Id == 1)
                first = stream.Content!.Value;
            return Task.CompletedTask;
        });
        await client.RequestAsync(1, [.. Enumerable.Repeat((byte)1, Bytes)]);
        await client.PingAsync();
        await client.SendNumberAsync(FrameType.ResetStream, 1, (int)ErrorCode.Cancel);
        for (int stream = 3; stream < 9; stream += 2)
            await client.RequestAsync(stream, [.. Enumerable.Repeat((byte)stream, Bytes)]);
        await client.PingAsync();
        Assert.Equal(Bytes, first.Span.Count((byte)1));
    }

    /// <summary>The client has sent a part of its request and gives up: that part must not be taken for all of it.</summary>
    [Fact]
    public async Task ClientResets_AtOnce_RequestNeverBegins()
    {
        var begun = new List<int>();
        await using TestConnection client = await TestConnection.OpenAsync(stream =>
        {
            begun.Add(stream.Id);
            return Task.CompletedTask;
        });
        await client.SendAsync([.. TestConnection.Frame(FrameType.Headers, FrameFlags.EndHeaders, 1, TestConnection.Get), .. TestConnection.Frame(FrameType.ResetStream, FrameFlags.None, 1, [0, 0, 0, 8])]);
        await client.RequestAsync(3);
        await client.PingAsync();
        Assert.Equal([3], begun);
    }

    [Fact]
    public async Task Close_OpenRequests_AreFinishedAndNoneIsTaken()
    {
        var mayEnd = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using TestConnection client = await TestConnection.OpenAsync(async stream =>
        {
            await mayEnd.Task;
            await EchoAsync(stream);
        });
        await client.RequestAsync(1, [5]);
        await client.PingAsync();
        await client.CloseAsync();
        await client.ReceiveAsync(FrameType.GoAway);
        Frame goAway = await client.ReceiveAsync(FrameType.GoAway); // Also without a response to the ping.
        Assert.Equal([0, 0, 0, 1, 0, 0, 0, 0], goAway.Payload);
        await client.RequestAsync(3, [6]);
        mayEnd.SetResult();
        Assert.Equal([5], await client.ReceiveBodyAsync(1));
        Assert.Null(await client.ReceiveAsync());
        await client.Running;
    }

    [Fact]
    public async Task Close_RequestThatWasOnItsWay_IsServed()
    {
        await using TestConnection client = await TestConnection.OpenAsync(EchoAsync);
        await client.CloseAsync();
        Assert.Equal([127, 255, 255, 255, 0, 0, 0, 0], (await client.ReceiveAsync(FrameType.GoAway)).Payload);
        Frame ping = await client.ReceiveAsync(FrameType.Ping);
        await client.RequestAsync(1, [5]);
        Assert.Equal([5], await client.ReceiveBodyAsync(1));
        await client.SendAsync(FrameType.Ping, FrameFlags.Ack, 0, ping.Payload);
        Assert.Equal([0, 0, 0, 1, 0, 0, 0, 0], (await client.ReceiveAsync(FrameType.GoAway)).Payload);
        await client.Running;
    }

    private static async Task EchoAsync(Http2Stream stream)
    {
        PipeReader body = stream.OpenBody();
        stream.Begin(s_head);
        while (await body.ReadAsync() is var read)
        {
            foreach (ReadOnlyMemory<byte> part in read.Buffer)
                System.Buffers.BuffersExtensions.Write(stream, part.Span);
            body.AdvanceTo(read.Buffer.End);
            if (read.IsCompleted)
                break;
        }
        stream.End();
    }
}
