using Etcd.Protocol.Kv;
using Etcd.Protocol.Rpc;
using Etcd.Simulation.Checkers;
using Etcd.Simulation.Clients;
using Etcd.Simulation.Runs;
using Etcd.Store.Mvcc;

namespace Etcd.Simulation.Tests.Checkers;

/// <summary>Histories that break one promise, each, and are refused for it.</summary>
public sealed class PromiseCheckerTests
{
    private readonly Findings _findings = new();
    private readonly RevisionLog _log;
    private readonly History _history = new();

    public PromiseCheckerTests()
    {
        _log = new RevisionLog(_findings);
        for (long revision = 2; revision <= 6; revision++)
            _log.Add("m0", revision, [Put("k/a", $"{revision}", revision, revision - 1)], TimeSpan.FromSeconds(revision));
    }

    [Fact]
    public void Log_AnotherMemberShowsAnotherHistory_IsDivergence()
    {
        _log.Add("m1", 3, [Put("k/a", "other", 3, 2)], TimeSpan.Zero);
        Found("divergence");
    }

    [Fact]
    public void Log_GapBetweenRevisions_IsALostEvent()
    {
        WriteAll();
        Write("8", 8, 8, 9);
        _log.Add("m0", 8, [Put("k/a", "8", 8, 7)], TimeSpan.FromSeconds(9));
        Check();
        Found("lost event");
    }

    [Fact]
    public void Revisions_CorrectHistory_IsAccepted()
    {
        for (int i = 2; i <= 6; i++)
            Write($"{i}", i, i - 1, i);
        Check();
        Assert.Empty(_findings.All);
    }

    [Fact]
    public void Revisions_AcknowledgedWriteIsNotInTheLog_IsFound()
    {
        WriteAll();
        Write("7", 6, 6, 7);
        Check();
        Found("acknowledged write lost");
    }

    [Fact]
    public void Revisions_ValueComesUpTwice_IsFound()
    {
        WriteAll();
        _log.Add("m0", 7, [Put("k/a", "6", 7, 6)], TimeSpan.FromSeconds(7));
        Check();
        Found("applied twice");
    }

    [Fact]
    public void Revisions_RefusedWriteIsInTheLog_IsFound()
    {
        for (int i = 3; i <= 6; i++)
            Write($"{i}", i, i - 1, i);
        _history.Begin(0, Request("2"), TimeSpan.Zero).Refuse();
        Check();
        Found("refused but applied");
    }

    [Fact]
    public void Revisions_LaterCallHasLowerRevision_IsFound()
    {
        WriteAll();
        KvCall read = _history.Begin(0, KvRequest.Of(new KvStep(KvAction.Get, "k/b")), TimeSpan.FromSeconds(10));
        read.Answer(new KvResponse(true, [default], 5), TimeSpan.FromSeconds(11));
        Check();
        Found("revision went back");
    }

    [Fact]
    public void Revisions_ReadOfThePastShowsAnotherValue_IsFound()
    {
        WriteAll();
        _history.Add(new PastRead(4, 6, [Put("k/a", "5", 5, 4).Kv]));
        Check();
        Found("wrong past");
    }

    [Theory]
    [InlineData("watch: lost event", 2, 3, 5)]
    [InlineData("watch: lost event", 3, 4, 5, 6)]
    [InlineData("watch: repeated or torn revision", 2, 3, 3, 4, 5, 6)]
    [InlineData("watch: out of order", 2, 3, 5, 4)]
    public void Watch_EventsThatArrive_BreakThePromise(string promise, params int[] revisions)
    {
        Watch(WatchOf(revisions.Select(Response)));
        Assert.Contains(_findings.All, finding => finding.Check == promise);
    }

    [Fact]
    public void Watch_EverythingOnceAndInOrder_IsAccepted()
    {
        Watch(WatchOf([Response(2), Response(3), Progress(3), Response(4), Response(5), Response(6), Progress(6)]));
        Assert.Empty(_findings.All);
    }

    [Fact]
    public void Watch_CompactedRevisionsAreMissing_IsAccepted()
    {
        WatchRecord watch = WatchOf([Response(5), Response(6)]);
        watch.Gaps.Add((2, 4));
        Watch(watch);
        Assert.Empty(_findings.All);
    }

    [Fact]
    public void Watch_ProgressBeforeItsEvents_IsFound()
    {
        Watch(WatchOf([Response(2), Progress(3), Response(3), Response(4), Response(5), Response(6)]));
        Found("watch: progress ahead of events");
    }

    [Fact]
    public void Watch_RevisionWithoutOneOfItsEvents_IsFound()
    {
        _log.Add("m0", 7, [Put("k/a", "7", 7, 6), Put("k/b", "7b", 7, 1)], TimeSpan.Zero);
        Watch(WatchOf([Response(2), Response(3), Response(4), Response(5), Response(6), Response(7)]));
        Found("watch: torn revision");
    }

    [Fact]
    public void Watch_WrongPreviousValue_IsFound()
    {
        var change = new Event(Put("k/a", "3", 3, 2)) { PrevKv = Put("k/a", "0", 2, 1).Kv };
        new WatchChecker(_log, _findings).CheckPrevious(WatchOf([]), change, [Put("k/a", "2", 2, 1).Kv], mayLack: static () => true);
        Found("watch: wrong previous value");
    }

    [Fact]
    public void Lease_KeyGoneBeforeThePromisedTime_IsFound()
    {
        LeaseLife lease = Lease(renewed: 8);
        Expire(lease, at: 12);
        CheckLease(lease, calmSince: 0, now: 60);
        Found("lease: ended early");
    }

    [Fact]
    public void Lease_KeyGoneInTime_IsAccepted()
    {
        LeaseLife lease = Lease(renewed: 8);
        Expire(lease, at: 13);
        CheckLease(lease, calmSince: 0, now: 60);
        Assert.Empty(_findings.All);
    }

    [Fact]
    public void Lease_KeyStillThereLongAfter_IsFound()
    {
        CheckLease(Lease(renewed: 8), calmSince: 20, now: 40);
        Found("lease: outlived");
    }

    [Fact]
    public void Lease_ClusterJustRecovered_MayStillBeThere()
    {
        CheckLease(Lease(renewed: 8), calmSince: 35, now: 40);
        Assert.Empty(_findings.All);
    }

    [Fact]
    public void Hash_MembersDisagree_IsFound()
    {
        var hashes = new HashChecker(_findings);
        hashes.Add("m0", new KeyValueHash(1, -1, 6));
        hashes.Add("m1", new KeyValueHash(1, 3, 6)); // Another compaction: not comparable.
        Assert.Empty(_findings.All);
        hashes.Add("m2", new KeyValueHash(2, -1, 6));
        Found("hash differs");
    }

    private void Found(string promise) => Assert.Equal(promise, Assert.Single(_findings.All).Check);

    private void Check() => new RevisionChecker(_log, _findings).Check(_history);

    private void Watch(WatchRecord watch) => new WatchChecker(_log, _findings).Check(watch, mustHaveUpTo: 6);

    private void CheckLease(LeaseLife lease, int calmSince, int now)
    {
        var book = new LeaseBook();
        book.Add(lease);
        new LeaseChecker(_log, _findings).Check(book, TimeSpan.FromSeconds(calmSince), TimeSpan.FromSeconds(now));
    }

    private static LeaseLife Lease(int renewed)
    {
        var lease = new LeaseLife(1, "l/1", TimeSpan.FromSeconds(5)) { KeyIsAttached = true };
        lease.Renewed(TimeSpan.FromSeconds(renewed), TimeSpan.FromSeconds(renewed));
        return lease;
    }

    private void Expire(LeaseLife lease, int at) => _log.Add(
        "m0",
        7,
        [new Event { Type = Event.Types.EventType.Delete, Kv = new KeyValue { Key = KvCodec.Bytes(lease.Key), ModRevision = 7 } }],
        TimeSpan.FromSeconds(at));

    private void WriteAll()
    {
        for (int i = 2; i <= 6; i++)
            Write($"{i}", i, i - 1, i);
    }

    private void Write(string value, long revision, int from, int to) =>
        _history.Begin(0, Request(value), TimeSpan.FromSeconds(from)).Answer(new KvResponse(true, [default], revision), TimeSpan.FromSeconds(to));

    private static KvRequest Request(string value) => KvRequest.Of(new KvStep(KvAction.Put, "k/a", value));

    private static WatchRecord WatchOf(IEnumerable<WatchResponse> responses)
    {
        var watch = new WatchRecord("watcher", "k/", "k0", withoutDeletes: false, withPrevious: true) { From = 2 };
        foreach (WatchResponse response in responses)
            watch.Add(response);
        return watch;
    }

    private static WatchResponse Response(int revision) =>
        new() { Header = new ResponseHeader { Revision = revision }, Events = { Put("k/a", $"{revision}", revision, revision - 1) } };

    private static WatchResponse Progress(long revision) => new() { Header = new ResponseHeader { Revision = revision } };

    private static Event Put(string key, string value, long revision, long version) => new()
    {
        Kv = new KeyValue
        {
            Key = KvCodec.Bytes(key),
            Value = KvCodec.Bytes(value),
            CreateRevision = 2,
            ModRevision = revision,
            Version = version,
        },
    };
}
