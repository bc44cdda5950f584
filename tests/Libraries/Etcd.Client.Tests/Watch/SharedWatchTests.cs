using Etcd.Grpc;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Kv;
using Etcd.Protocol.Rpc;
using Etcd.TestKit;
using Etcd.TestKit.Fakes;
using Google.Protobuf;
using WatchCall = Etcd.TestKit.Fakes.ScriptedStream<Etcd.Protocol.Rpc.WatchRequest, Etcd.Protocol.Rpc.WatchResponse>;

namespace Etcd.Client.Tests.Watch;

/// <summary>Each test begins with the watches "a" and "b" on one stream, with the ids 0 and 1. Both have reported revision 2.</summary>
public sealed class SharedWatchTests : IAsyncLifetime
{
    private readonly ScriptedServer _server = new();
    private readonly EtcdClient _client;
    private readonly IAsyncEnumerator<WatchResponse> _a, _b;
    private WatchCall _stream = null!;

    public SharedWatchTests()
    {
        _client = new EtcdClient(_server);
        (_a, _b) = (Watch("a"), Watch("b"));
    }

    public async ValueTask InitializeAsync()
    {
        Task first = Task.WhenAll(NextAsync(_a), NextAsync(_b));
        _stream = await NextStreamAsync();
        await CreateAsync(_stream, id: 0, firstEvent: 2);
        await CreateAsync(_stream, id: 1, firstEvent: 2);
        await first;
    }

    public async ValueTask DisposeAsync()
    {
        await _a.DisposeAsync();
        await _b.DisposeAsync();
    }

    [Fact]
    public async Task Watches_StreamBreaks_EachResumesAfterItsOwnBacklog()
    {
        _stream.Answer(Change(0, 3));
        _stream.Answer(Change(1, 7));
        _stream.End(EtcdError.NoLeader);
        Assert.Equal((3, 7), (await NextAsync(_a), await NextAsync(_b)));

        Task<long> b = NextAsync(_b);
        WatchCall second = await NextStreamAsync();
        Assert.Equal(("b", 8), await CreateAsync(second, id: 0, firstEvent: 9));
        Task<long> a = NextAsync(_a);
        Assert.Equal(("a", 4), await CreateAsync(second, id: 1, firstEvent: 5));

        Assert.Equal((5, 9), (await a, await b));
    }

    [Fact]
    public async Task Watch_SlowReader_HoldsUpNoOtherAndGoesOnAlone()
    {
        for (int revision = 3; revision < 10; revision++)
            _stream.Answer(Change(0, revision, valueBytes: 600_000));
        _stream.Answer(Change(1, 10));

        Assert.Equal(10, await NextAsync(_b));
        Assert.Equal(0, (await _stream.NextRequestAsync()).CancelRequest.WatchId);
        Assert.Equal((3, 4, 5), (await NextAsync(_a), await NextAsync(_a), await NextAsync(_a)));
        Task<long> next = NextAsync(_a);
        Assert.Equal(("a", 6), await CreateAsync(await NextStreamAsync(), id: 0, firstEvent: 6));
        Assert.Equal(6, await next);
    }

    [Fact]
    public async Task Watches_OneIsRefusedAndOneCompacted_TheOtherGoesOn()
    {
        Task refused = NextAsync(Watch("c"));
        await _stream.NextRequestAsync();
        _stream.Answer(new WatchResponse { Created = true, Canceled = true, CancelReason = EtcdError.PermissionDenied.Message });
        _stream.Answer(new WatchResponse { WatchId = 1, Canceled = true, CompactRevision = 4 });
        _stream.Answer(Change(0, 5));

        Assert.True((await Assert.ThrowsAsync<WatchCanceledException>(() => refused)).Is(EtcdError.PermissionDenied));
        Assert.Equal(4, (await Assert.ThrowsAsync<WatchCanceledException>(() => NextAsync(_b))).CompactRevision);
        Assert.Equal(5, await NextAsync(_a));
    }

    [Fact]
    public async Task Watch_CancelledWhileItIsCreated_IsCancelledOnTheServer()
    {
        using var impatient = new CancellationTokenSource();
        Task next = NextAsync(_client.Watch.WatchAsync("c", WatchOptions.Default, impatient.Token).GetAsyncEnumerator(impatient.Token));
        await impatient.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => next);

        await CreateAsync(_stream, id: 2, firstEvent: 3);

        Assert.Equal(2, (await _stream.NextRequestAsync()).CancelRequest.WatchId);
    }

    [Fact]
    public async Task Watches_ResponseIsTooLarge_OnlyItsWatchFails()
    {
        var tooLarge = new GrpcStatus(StatusCode.ResourceExhausted, "grpc: received message larger than max");
        _stream.End(tooLarge);

        Task<long> a = NextAsync(_a);
        await CreateAsync(await NextStreamAsync(), id: 0, firstEvent: 3);
        Task b = NextAsync(_b);
        (await NextStreamAsync()).End(tooLarge);

        Assert.Equal(3, await a);
        await Assert.ThrowsAsync<EtcdClientException>(() => b);
    }

    [Fact]
    public async Task Watch_QuietUntilTheStreamBreaks_ResumesAfterTheLastProgress()
    {
        Task<long> next = NextAsync(Watch("c"));
        Assert.True((await _stream.NextRequestAsync()).CreateRequest.ProgressNotify);
        _stream.Answer(new WatchResponse { WatchId = 2, Created = true, Header = new ResponseHeader { Revision = 2 } });
        _stream.Answer(new WatchResponse { WatchId = 2, Header = new ResponseHeader { Revision = 50 } });
        _stream.End(EtcdError.NoLeader);

        Assert.Equal(("c", 51), await CreateAsync(await NextStreamAsync(), id: 0, firstEvent: 60));
        Assert.Equal(60, await next);
    }

    [Fact]
    public async Task Stream_LastWatchEnds_IsClosed()
    {
        await DisposeAsync();

        await Wait.UntilAsync(() => _stream.IsDisposed);
    }

    [Fact]
    public async Task Join_TokenHasChanged_OpensANewStreamAndLeavesTheOldWatches()
    {
        await using SharedWatch watch = _client.Watch.Join("new token");

        Assert.NotSame(_stream, await NextStreamAsync());
        _stream.Answer(Change(0, 3));
        Assert.Equal(3, await NextAsync(_a));
    }

    private IAsyncEnumerator<WatchResponse> Watch(string key) =>
        _client.Watch.WatchAsync(key, WatchOptions.Default, CancellationToken.None).GetAsyncEnumerator(CancellationToken.None);

    private Task<WatchCall> NextStreamAsync() => _server.NextStreamAsync<WatchRequest, WatchResponse>();

    private static async Task<long> NextAsync(IAsyncEnumerator<WatchResponse> watch)
    {
        Assert.True(await watch.MoveNextAsync());
        return watch.Current.Events.Single().Kv.ModRevision;
    }

    private static async Task<(string Key, long StartRevision)> CreateAsync(WatchCall stream, long id, long firstEvent)
    {
        WatchCreateRequest request = (await stream.NextRequestAsync()).CreateRequest;
        stream.Answer(new WatchResponse { WatchId = id, Created = true, Header = new ResponseHeader { Revision = 1 } });
        stream.Answer(Change(id, firstEvent));
        return (request.Key.ToStringUtf8(), request.StartRevision);
    }

    private static WatchResponse Change(long id, long revision, int valueBytes = 0) =>
        new() { WatchId = id, Events = { new Event { Kv = new KeyValue { ModRevision = revision, Value = ByteString.CopyFrom(new byte[valueBytes]) } } } };
}
