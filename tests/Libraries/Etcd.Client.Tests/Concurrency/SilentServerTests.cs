using Etcd.Protocol.Errors;
using Etcd.Protocol.Rpc;
using Etcd.TestKit.Fakes;
using Google.Protobuf;

namespace Etcd.Client.Tests.Concurrency;

/// <summary>A server that accepts calls and does not answer them, like a frozen process or a broken network.</summary>
public class SilentServerTests
{
    private const long Ttl = 1;

    private readonly ScriptedServer _server = new();
    private readonly EtcdClient _client;

    public SilentServerTests()
    {
        _client = new EtcdClient(_server);
        _server.OnUnary = Answer;
    }

    private static CancellationToken Cancelled => TestContext.Current.CancellationToken;

    /// <summary>When set, the server no longer answers.</summary>
    private bool IsSilent { get; set; }

    [Fact]
    public async Task KeepAlive_NoAnswerForTheWholeLifetime_Ends()
    {
        await foreach (LeaseKeepAliveResponse _ in _client.Lease.KeepAliveAsync(7, LeaseTerm.Begin(TimeSpan.FromSeconds(Ttl)), Task.Delay, Cancelled))
            Assert.Fail("nobody has answered");
    }

    [Fact]
    public async Task KeepAlive_AnswersStop_EndsWhenTheLeaseMustHave()
    {
        int renewals = 0;
        Task keepingAlive = Task.Run(async () =>
        {
            await foreach (LeaseKeepAliveResponse _ in _client.Lease.KeepAliveAsync(7, Cancelled))
                renewals++;
        }, Cancelled);
        ScriptedStream<LeaseKeepAliveRequest, LeaseKeepAliveResponse> stream = await _server.NextStreamAsync<LeaseKeepAliveRequest, LeaseKeepAliveResponse>();
        stream.Answer(new LeaseKeepAliveResponse { ID = 7, TTL = Ttl });

        await keepingAlive;

        Assert.Equal(1, renewals);
    }

    [Fact]
    public async Task KeepAlive_WithAMargin_DoesNotRelyOnItAfterARenewal()
    {
        var pause = new TaskCompletionSource<TimeSpan>();
        LeaseTerm term = LeaseTerm.Begin(TimeSpan.FromHours(100)) with { Margin = 0.9 };
        Task<int> renewals = _client.Lease.KeepAliveAsync(7, term, (time, _) => Task.FromResult(pause.TrySetResult(time)), Cancelled)
            .TakeWhile(_ => !pause.Task.IsCompleted).CountAsync(Cancelled).AsTask();

        while (await Task.WhenAny(_server.NextStreamAsync<LeaseKeepAliveRequest, LeaseKeepAliveResponse>(), renewals)
            is Task<ScriptedStream<LeaseKeepAliveRequest, LeaseKeepAliveResponse>> opened)
        {
            (await opened).Answer(new LeaseKeepAliveResponse { ID = 7, TTL = 100 * 3600 });
        }

        Assert.InRange(await pause.Task, TimeSpan.FromHours(9), TimeSpan.FromHours(10));
    }

    [Fact]
    public async Task Session_NoAnswer_IsLost()
    {
        Session session = await Session.StartAsync(_client, Ttl, Cancelled);

        await LostAsync(session);
    }

    [Fact]
    public async Task Session_Lost_EndsAtOnce()
    {
        Session session = await Session.StartAsync(_client, Ttl, Cancelled);
        await LostAsync(session);
        List<string> calls = [];
        _server.OnUnary = (path, _) =>
        {
            calls.Add(path);
            return null;
        };

        await session.DisposeAsync();

        Assert.Empty(calls);
    }

    [Fact]
    public async Task Mutex_WaitingWhenTheSessionIsLost_SaysSo()
    {
        Session session = await Session.StartAsync(_client, Ttl, Cancelled);

        SessionExpiredException lost = await Assert.ThrowsAsync<SessionExpiredException>(() => new EtcdMutex(session, "lock").LockAsync(Cancelled));

        Assert.Equal("session expired", lost.Message);
        Assert.True(lost.Is(EtcdError.LeaseNotFound));
    }

    [Fact]
    public async Task Mutex_HeldWhenTheSessionIsLost_UnlockDoesNotWait()
    {
        _isFirst = true;
        Session session = await Session.StartAsync(_client, Ttl, Cancelled);
        var mutex = new EtcdMutex(session, "lock");
        await mutex.LockAsync(Cancelled);
        IsSilent = true;

        await mutex.UnlockAsync(Cancelled);

        Assert.True(mutex.Key.IsEmpty);
        Assert.True(session.Lost.IsCancellationRequested);
    }

    [Fact]
    public async Task Election_CampaigningWhenTheSessionIsLost_SaysSo()
    {
        Session session = await Session.StartAsync(_client, Ttl, Cancelled);
        var election = new Election(_client, "election");

        await Assert.ThrowsAsync<SessionExpiredException>(() => election.CampaignAsync(session, ByteString.Empty, Cancelled));

        Assert.True(election.Key.IsEmpty);
    }

    [Fact]
    public async Task Election_LeadingWhenTheSessionIsLost_IsNoLonger()
    {
        _isFirst = true;
        Session session = await Session.StartAsync(_client, Ttl, Cancelled);
        var election = new Election(_client, "election");
        await election.CampaignAsync(session, ByteString.Empty, Cancelled);
        IsSilent = true;

        EtcdClientException refused = await Assert.ThrowsAsync<EtcdClientException>(() => election.ProclaimAsync(ByteString.Empty, Cancelled));

        Assert.True(refused.Is(EtcdError.ElectionNotLeader));
        await election.ResignAsync(Cancelled);
    }

    private bool _isFirst;

    // Grants leases and puts sessions into the queue, after another one unless the test says otherwise.
    private IMessage? Answer(string path, IMessage request)
    {
        if (IsSilent)
            return null;
        var header = new ResponseHeader { Revision = 5 };
        if (request is LeaseGrantRequest grant)
            return new LeaseGrantResponse { ID = 7, TTL = grant.TTL };
        if (request is not TxnRequest txn)
            return null;
        var response = new TxnResponse { Header = header, Succeeded = true };
        foreach (RequestOp operation in txn.Success)
        {
            var range = new RangeResponse { Header = header };
            if (operation.RequestCase == RequestOp.RequestOneofCase.RequestRange && !_isFirst)
                range.Kvs.Add(new Protocol.Kv.KeyValue { Key = ByteString.CopyFromUtf8("other"), CreateRevision = 1 });
            response.Responses.Add(new ResponseOp { ResponseRange = range });
        }
        return response;
    }

    private static async Task LostAsync(Session session)
    {
        var lost = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using (session.Lost.Register(lost.SetResult))
            await lost.Task.WaitAsync(Cancelled);
    }
}
