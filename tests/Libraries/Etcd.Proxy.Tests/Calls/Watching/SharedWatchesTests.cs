using Etcd.Foundation.Metrics;
using Etcd.Grpc;
using Etcd.Grpc.Client;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Kv;
using Etcd.Protocol.Rpc;
using Etcd.Proxy.Calls;
using Etcd.Proxy.Calls.Watching;
using Etcd.TestKit.Fakes;
using Google.Protobuf;
using MemberStream = Etcd.TestKit.Fakes.ScriptedStream<Etcd.Grpc.Client.RawMessage, Etcd.Grpc.Client.RawMessage>;

namespace Etcd.Proxy.Tests.Calls.Watching;

/// <summary>Watches of clients at a member that a test plays.</summary>
public sealed class SharedWatchesTests
{
    private readonly ScriptedServer _member = new();
    private readonly SharedWatches _watches;
    private long _revision = 10;

    public SharedWatchesTests()
    {
        _member.OnUnary = (_, _) => Raw(new RangeResponse { Header = new ResponseHeader { Revision = _revision } });
        _watches = new SharedWatches(new Upstream(_member), keys: null, new MetricRegistry());
    }

    [Fact]
    public async Task SameRange_SharesOneWatch_AndTheSecondHearsOnlyWhatIsNewToIt()
    {
        var first = new WatchCall(_watches);
        first.Create("a");
        MemberStream stream = await AcceptAsync(10);
        Assert.Equal(10, (await first.NextAsync()).Header.Revision);

        _revision = 12; // The client has written 11 and 12, of which the shared watch has not told yet.
        var second = new WatchCall(_watches);
        second.Create("a", static create => create.WatchId = 7);
        WatchResponse created = await second.NextAsync();
        Assert.Equal((true, 7, 12), (created.Created, created.WatchId, created.Header.Revision));

        Tell(stream, 11, 12, 13);
        Assert.Equal([11, 12, 13], Revisions(await first.NextAsync()));
        WatchResponse news = await second.NextAsync();
        Assert.Equal((7, 13), (news.WatchId, Revisions(news).Single()));
    }

    [Fact]
    public async Task OtherUsersRangesAndWishes_GetWatchesOfTheirOwn()
    {
        var call = new WatchCall(_watches);
        call.Create("a");
        await AcceptAsync(10);
        call.Create("b");
        await AcceptAsync(10);
        call.Create("a", static create => create.PrevKv = true);
        await AcceptAsync(10);
        call.Create("a", static create => create.StartRevision = 3);
        await AcceptAsync(10);
        call.Create("a", static create => create.Filters.Add(WatchCreateRequest.Types.FilterType.Noput));
        await AcceptAsync(10);
        new WatchCall(_watches, token: "alice").Create("a");
        await AcceptAsync(10);
        for (int id = 0; id < 5; id++)
            Assert.Equal(id, (await call.NextAsync()).WatchId);
    }

    /// <summary>The slow one leaves the others and goes on behind what it was told last.</summary>
    [Fact]
    public async Task SlowClient_HoldsNobodyUp_AndMissesNothing()
    {
        const int Last = 600;
        var quick = new WatchCall(_watches);
        quick.Create("a");
        MemberStream shared = await AcceptAsync(10);
        await quick.NextAsync();
        var slow = new WatchCall(_watches, isSlow: true);
        slow.Create("a");
        while (_watches.Joined.Value == 0)
            await Task.Yield();
        for (int revision = 11; revision <= Last; revision++)
        {
            Tell(shared, revision);
            Assert.Equal(revision, Revisions(await quick.NextAsync()).Single());
        }

        MemberStream own = await _member.NextStreamAsync<RawMessage, RawMessage>();
        long next = (await NextRequestAsync(own)).CreateRequest.StartRevision;
        Assert.InRange(next, 12, Last);
        own.Answer(Raw(new WatchResponse { Header = new ResponseHeader { Revision = Last }, Created = true }));
        Tell(own, [.. Enumerable.Range((int)next, Last - (int)next + 1)]);
        slow.Wake();
        Assert.True((await slow.NextAsync()).Created);
        List<long> heard = [];
        while (heard.Count < Last - 10)
            heard.AddRange(Revisions(await slow.NextAsync()));
        Assert.Equal(Enumerable.Range(11, Last - 10).Select(static revision => (long)revision), heard);
        Assert.Equal(0, _watches.Joined.Value);
    }

    [Fact]
    public async Task StreamBreaks_AnotherGoesOnBehindTheLastEvent()
    {
        var call = new WatchCall(_watches);
        call.Create("a");
        MemberStream stream = await AcceptAsync(10);
        await call.NextAsync();
        Tell(stream, 15);
        Assert.Equal([15], Revisions(await call.NextAsync()));
        stream.End(new GrpcStatus(StatusCode.Unavailable, "gone"));
        MemberStream next = await _member.NextStreamAsync<RawMessage, RawMessage>();
        Assert.Equal(16, (await NextRequestAsync(next)).CreateRequest.StartRevision);
        next.Answer(Raw(new WatchResponse { Header = new ResponseHeader { Revision = 20 }, Created = true }));
        Tell(next, 17);
        Assert.Equal([17], Revisions(await call.NextAsync()));

        // What cannot be gone on with is told, and nothing that looks like a new watch.
        next.End(GrpcStatus.Ok);
        MemberStream last = await _member.NextStreamAsync<RawMessage, RawMessage>();
        last.Answer(Raw(new WatchResponse { Header = new ResponseHeader(), Created = true, Canceled = true, WatchId = -1, CancelReason = "no" }));
        WatchResponse canceled = await call.NextAsync();
        Assert.Equal((false, true, 0, "no"), (canceled.Created, canceled.Canceled, canceled.WatchId, canceled.CancelReason));
    }

    [Fact]
    public async Task Refused_TheIdIsFree_AndTheNextAsksAgain()
    {
        var call = new WatchCall(_watches);
        call.Create("a", static create => create.WatchId = 5);
        MemberStream stream = await _member.NextStreamAsync<RawMessage, RawMessage>();
        stream.Answer(Raw(new WatchResponse { Header = new ResponseHeader(), Created = true, Canceled = true, WatchId = -1, CancelReason = "no" }));
        Assert.Equal((-1, "no"), ((await call.NextAsync()) is var refused ? refused.WatchId : 0, refused.CancelReason));
        call.Create("a", static create => create.WatchId = 5);
        await AcceptAsync(10);
        Assert.Equal(5, (await call.NextAsync()).WatchId);
        call.Create("b", static create => create.WatchId = 5);
        Assert.Equal(EtcdError.DuplicateWatchId, (await call.NextAsync()).CancelReason);
    }

    [Fact]
    public async Task LastClientLeavesOrCancels_TheMembersWatchEnds()
    {
        var leaving = new WatchCall(_watches);
        leaving.Create("a");
        MemberStream stream = await AcceptAsync(10);
        await leaving.NextAsync();
        var canceling = new WatchCall(_watches);
        canceling.Create("a");
        await canceling.NextAsync();
        leaving.Leave();
        await leaving.Ended;
        Assert.False(stream.IsDisposed);
        canceling.Send(new WatchRequest { CancelRequest = new WatchCancelRequest { WatchId = 0 } });
        Assert.True((await canceling.NextAsync()).Canceled);
        while (!stream.IsDisposed)
            await Task.Yield();
    }

    /// <summary>The answer promises that all events up to its revision have been told, on every watch of the stream.</summary>
    [Fact]
    public async Task Progress_OfSeveralWatches_IsThatOfTheLast()
    {
        var call = new WatchCall(_watches);
        call.Create("a");
        MemberStream first = await AcceptAsync(10);
        call.Create("b");
        MemberStream second = await AcceptAsync(10);
        await call.NextAsync();
        await call.NextAsync();
        call.Send(new WatchRequest { ProgressRequest = new WatchProgressRequest() });
        Assert.NotNull((await NextRequestAsync(first)).ProgressRequest);
        Assert.NotNull((await NextRequestAsync(second)).ProgressRequest);
        first.Answer(Raw(new WatchResponse { Header = new ResponseHeader { Revision = 30 }, WatchId = -1 }));
        second.Answer(Raw(new WatchResponse { Header = new ResponseHeader { Revision = 20 }, WatchId = -1 }));
        WatchResponse progress = await call.NextAsync();
        Assert.Equal((-1, 20), (progress.WatchId, progress.Header.Revision));
    }

    [Fact]
    public async Task ProgressNotify_IsToldToWhoAskedForIt()
    {
        WatchCall asked = new(_watches), silent = new(_watches);
        asked.Create("a", static create => create.ProgressNotify = true);
        MemberStream stream = await AcceptAsync(10);
        await asked.NextAsync();
        silent.Create("a");
        await silent.NextAsync();
        while (_watches.Joined.Value == 0)
            await Task.Yield();
        stream.Answer(Raw(new WatchResponse { Header = new ResponseHeader { Revision = 20 } }));
        Tell(stream, 21);
        Assert.Equal(20, (await asked.NextAsync()).Header.Revision);
        Assert.Equal(21, (await silent.NextAsync()).Header.Revision);
    }

    [Fact]
    public async Task NoLeaderAnywhere_ClientsThatInsistOnOneHearOfIt()
    {
        var call = new WatchCall(_watches);
        call.Create("a");
        for (int i = 0; i < 3; i++)
            (await _member.NextStreamAsync<RawMessage, RawMessage>()).End(EtcdError.NoLeader);
        Assert.Equal(EtcdError.NoLeader.Message, (await call.Ended).Message);
    }

    /// <summary>Takes the next watch.</summary>
    private async Task<MemberStream> AcceptAsync(long revision)
    {
        MemberStream stream = await _member.NextStreamAsync<RawMessage, RawMessage>();
        await NextRequestAsync(stream);
        stream.Answer(Raw(new WatchResponse { Header = new ResponseHeader { Revision = revision }, Created = true }));
        return stream;
    }

    private static async Task<WatchRequest> NextRequestAsync(MemberStream stream) => WatchRequest.Parser.ParseFrom((await stream.NextRequestAsync()).Bytes.Span);

    private static void Tell(MemberStream stream, params int[] revisions)
    {
        var response = new WatchResponse { Header = new ResponseHeader { Revision = revisions[^1] } };
        response.Events.AddRange(revisions.Select(static revision => new Event { Kv = new KeyValue { ModRevision = revision } }));
        stream.Answer(Raw(response));
    }

    private static IEnumerable<long> Revisions(WatchResponse response) => response.Events.Select(static happened => happened.Kv.ModRevision);

    private static RawMessage Raw(IMessage message) => new(message.ToByteArray());
}
