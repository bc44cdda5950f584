using System.Buffers;
using System.Collections.Concurrent;
using System.Net;
using System.Text;
using Etcd.Cli;
using Etcd.Foundation.Logging;
using Etcd.Foundation.Metrics;
using Etcd.Grpc;
using Etcd.Grpc.Server;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Kv;
using Etcd.Protocol.Rpc;
using Etcdctl.Output;
using Google.Protobuf;

namespace Etcdctl.Tests.Real;

/// <summary><c>get</c> of a range that is printed while it arrives, from a server that the test scripts.</summary>
public sealed class LargeGetTests : IAsyncLifetime
{
    private static readonly ResponseHeader s_header = new() { ClusterId = 1, MemberId = 2, Revision = 70, RaftTerm = 3 };

    // One value is larger than a part.
    private static readonly KeyValue[] s_pairs = [.. Enumerable.Range(0, 300).Select(static number => new KeyValue
    {
        Key = ByteString.CopyFromUtf8($"k{number:000}"),
        Value = ByteString.CopyFromUtf8(new string((char)('a' + (number % 26)), number % 100 == 0 ? 700_000 : 24_000 + number)),
        ModRevision = number,
    })];

    private static readonly RangeResponse s_whole = new() { Header = s_header, Kvs = { s_pairs }, Count = s_pairs.Length };

    private readonly ConcurrentQueue<RangeRequest> _requests = new();
    private readonly WatchedOutput _output = new();
    private readonly MemoryStream _error = new();
    private readonly List<GrpcHost> _members = [];
    private GrpcHandler _respond = null!;
    private GrpcHost? _asked;

    public async ValueTask InitializeAsync()
    {
        await StartMemberAsync();
        await StartMemberAsync();
    }

    [Theory]
    [InlineData("simple")]
    [InlineData("json")]
    [InlineData("fields")]
    [InlineData("protobuf")]
    public async Task Get_PrintsBeforeTheResponseEnds_TheSameBytes(string format)
    {
        _respond = call => SendAsync(call, s_whole, () => _output.Begun.Task.WaitAsync(call.CancellationToken));

        Assert.Equal((0, ""), await GetAsync("-w", format));

        AssertPrinted(format, s_whole);
        Assert.Single(_requests);
    }

    [Fact]
    public async Task Get_ReaderIsSlowerThanTheTimeLimit_Succeeds()
    {
        _respond = call => SendAsync(call, s_whole, static () => Task.CompletedTask);
        _output.AtFirstWrite = static () => Thread.Sleep(2200);

        Assert.Equal((0, ""), await GetAsync("--command-timeout=2s"));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Get_ResponseBreaksOff_ContinuesAtTheSameRevision(bool memberDies)
    {
        _respond = call => SendAsync(call, s_whole, () => BreakFirstAsync(call, memberDies));

        Assert.Equal((0, ""), await GetAsync("-w", "json"));

        AssertPrinted("json", s_whole);
        Assert.Equal([0, s_header.Revision], _requests.Select(static request => request.Revision));
    }

    [Fact]
    public async Task Get_NextAttemptHasAnotherOrder_Fails()
    {
        var reversed = new RangeResponse { Header = s_header, Kvs = { Enumerable.Reverse(s_pairs) } };
        _respond = call => SendAsync(call, _requests.Count == 1 ? s_whole : reversed, () => BreakFirstAsync(call, memberDies: true));

        (int code, string error) = await GetAsync("--sort-by=VERSION");

        Assert.Equal(1, code);
        Assert.Matches("^Warning: the output is incomplete\nError: .*another order", error);
    }

    [Fact]
    public async Task Get_OutputFails_IsNotRepeated()
    {
        _respond = call => SendAsync(call, s_whole, static () => Task.CompletedTask);
        _output.AtFirstWrite = static () => throw new IOException("no space left on device");

        await Assert.ThrowsAsync<IOException>(() => GetAsync());

        Assert.Single(_requests);
    }

    [Fact]
    public async Task Get_MoreThanMaxRecvBytes_PrintsNothing()
    {
        _respond = call => SendAsync(call, s_whole, static () => Task.CompletedTask);

        Assert.Contains(
            "received message larger than max (1000 bytes)", (await GetAsync("--max-recv-bytes=1000")).Error, StringComparison.Ordinal);
        Assert.Equal(0, _output.Length);
    }

    [Fact]
    public async Task Get_TooLargeForOneMessage_ReadsPagesAtOneRevision()
    {
        _respond = call =>
        {
            if (_requests.Count == 1)
                return ValueTask.FromResult(CallStatus.ResponseTooLarge(3L << 30));
            RangeRequest request = _requests.Last();
            KeyValue[] rest = [.. s_pairs.Where(pair => pair.Key.Span.SequenceCompareTo(request.Key.Span) >= 0)];
            call.WriteMessage(new RangeResponse
            {
                Header = s_header,
                Kvs = { rest.Take((int)request.Limit) },
                More = rest.Length > request.Limit,
                Count = rest.Length,
            });
            return ValueTask.FromResult(GrpcStatus.Ok);
        };

        Assert.Equal((0, ""), await GetAsync("-w", "json", "--limit=250"));

        AssertPrinted("json", new RangeResponse { Header = s_header, Kvs = { s_pairs[..250] }, More = true, Count = s_pairs.Length });
        Assert.All(_requests.Skip(2), static request => Assert.Equal(s_header.Revision, request.Revision));
    }

    public async ValueTask DisposeAsync()
    {
        foreach (GrpcHost member in _members)
        {
            await KillAsync(member);
            await member.DisposeAsync();
        }
    }

    private static Task KillAsync(GrpcHost member) =>
        member.StopAsync(new GrpcStatus(StatusCode.Unavailable, "stopping"), new CancellationToken(canceled: true));

    private async Task StartMemberAsync()
    {
        int number = _members.Count;
        var table = new ServerMethodTable([new ServerMethod("etcdserverpb.KV", "Range", MethodKind.Unary, call =>
        {
            _asked = _members[number];
            _requests.Enqueue(call.Parse(RangeRequest.Parser));
            return _respond(call);
        })]);
        _members.Add(new GrpcHost(
            table, new OpenGate(), new GrpcServerMetrics(new MetricRegistry(), table, withHandlingTime: false), new GrpcServerOptions(),
            Logger.None));
        _members[number].Listen(new IPEndPoint(IPAddress.Loopback, 0), new ListenerRole(ServesGrpc: true, Http: null));
        await _members[number].StartAsync(CancellationToken.None);
    }

    private static async ValueTask<GrpcStatus> SendAsync(ServerCall call, RangeResponse response, Func<Task> inTheMiddle)
    {
        byte[] bytes = response.ToByteArray();
        IBufferWriter<byte> output = call.StartMessage(bytes.Length);
        output.Write(bytes.AsSpan(0, bytes.Length / 2));
        await call.FlushAsync();
        await inTheMiddle();
        output.Write(bytes.AsSpan(bytes.Length / 2));
        return GrpcStatus.Ok;
    }

    private async Task BreakFirstAsync(ServerCall call, bool memberDies)
    {
        if (_requests.Count > 1)
            return;
        await _output.Begun.Task.WaitAsync(call.CancellationToken);
        if (memberDies)
            _ = KillAsync(_asked!);
        else
            call.CutOff();
        await Task.Delay(Timeout.Infinite, call.CancellationToken);
    }

    private async Task<(int Code, string Error)> GetAsync(params string[] flags)
    {
        using var interruption = new Interruption();
        string endpoints = string.Join(',', _members.Select(static member => member.EndPoints.First()));
        int code = await Program.RunAsync(["get", "k", "--prefix", "--endpoints", endpoints, .. flags], TerminalFor(_output), interruption);
        return (code, Encoding.UTF8.GetString(_error.ToArray()));
    }

    private Terminal TerminalFor(Stream output) =>
        new(Stream.Null, new ByteWriter(output), new ByteWriter(_error), new Dictionary<string, string>());

    private void AssertPrinted(string format, RangeResponse response)
    {
        using var expected = new MemoryStream();
        Terminal terminal = TerminalFor(expected);
        Printer.For(format, hex: false, terminal).Get(response);
        terminal.Out.Flush();
        Assert.True(expected.ToArray().AsSpan().SequenceEqual(_output.ToArray()), $"{_output.Length} bytes differ from {expected.Length}");
    }

    private sealed class OpenGate : ICallGate
    {
        public GrpcStatus Enter(ServerCall call) => GrpcStatus.Ok;
    }

    private sealed class WatchedOutput : MemoryStream
    {
        public TaskCompletionSource Begun { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Action? AtFirstWrite { get; set; }

        public override void Write(ReadOnlySpan<byte> buffer)
        {
            if (!buffer.IsEmpty && Begun.TrySetResult())
                AtFirstWrite?.Invoke();
            base.Write(buffer);
        }
    }
}
