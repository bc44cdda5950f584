using Etcd.Simulation.Checkers;
using Etcd.Simulation.Clients;

namespace Etcd.Simulation.Tests.Checkers;

public sealed class LinearizabilityCheckerTests
{
    private readonly List<KvCall> _calls = [];

    [Fact]
    public void Check_OneAfterAnother_IsAccepted()
    {
        Put(0, 1, "a", "1");
        Get(2, 3, "a", "1", version: 1);
        Delete(4, 5, "a", deleted: 1);
        Get(6, 7, "a", null, version: 0);
        Accepted();
    }

    [Fact]
    public void Check_ReadDuringAWrite_MaySeeEither()
    {
        Put(0, 1, "a", "1");
        Put(2, 10, "a", "2");
        Get(3, 4, "a", "1", version: 1);
        Get(5, 6, "a", "2", version: 2);
        Accepted();
    }

    [Fact]
    public void Check_ReadAfterAWrite_MustSeeIt()
    {
        Put(0, 1, "a", "1");
        Put(2, 3, "a", "2");
        Get(4, 5, "a", "1", version: 1);
        Refused();
    }

    [Fact]
    public void Check_ReadsDuringAWrite_NeverGoBack()
    {
        Put(0, 1, "a", "1");
        Put(2, 10, "a", "2");
        Get(3, 4, "a", "2", version: 2);
        Get(5, 6, "a", "1", version: 1);
        Refused();
    }

    [Fact]
    public void Check_LostUpdate_IsRefused()
    {
        Put(0, 1, "a", "1");
        Swap(2, 10, "a", "1", "2");
        Swap(3, 9, "a", "1", "3");
        Refused();
    }

    [Fact]
    public void Check_VersionThatCountsAnUnseenWrite_IsRefused()
    {
        Put(0, 1, "a", "1");
        Get(2, 3, "a", "1", version: 2);
        Refused();
    }

    [Fact]
    public void Check_UnansweredWrite_MayHappenLaterOrNever()
    {
        Put(0, 1, "a", "1");
        Unanswered(2, "a", "2");
        Get(3, 4, "a", "1", version: 1);
        Accepted();
        Get(5, 6, "a", "2", version: 2);
        Accepted();
    }

    [Fact]
    public void Check_UnansweredWriteOnceSeen_IsNotUnseenAgain()
    {
        Put(0, 1, "a", "1");
        Unanswered(2, "a", "2");
        Get(3, 4, "a", "2", version: 2);
        Get(5, 6, "a", "1", version: 1);
        Refused();
    }

    [Fact]
    public void Check_TransactionSeenHalf_IsRefused()
    {
        Add(0, 10, KvRequest.Of(new KvStep(KvAction.Put, "a", "1"), new KvStep(KvAction.Put, "b", "1")), default, default(KvReply));
        Get(1, 2, "a", "1", version: 1);
        Get(3, 4, "b", null, version: 0);
        Refused();
    }

    [Fact]
    public void Check_RefusedCall_HasNoEffect()
    {
        Unanswered(0, "a", "1");
        _calls[^1].Refuse();
        Get(1, 2, "a", "1", version: 1);
        Refused();
    }

    [Fact]
    public void Check_TooManyOrders_IsToldApart()
    {
        for (int i = 0; i < 12; i++)
            Put(0, 100, "a", $"{i}");
        Get(101, 102, "a", "never", version: 12);
        Assert.Equal(LinearizabilityChecker.GaveUp, new LinearizabilityChecker(maxSteps: 1000).Check(_calls));
    }

    private void Accepted() => Assert.Null(new LinearizabilityChecker().Check(_calls));

    private void Refused() => Assert.Contains("no order", new LinearizabilityChecker().Check(_calls), StringComparison.Ordinal);

    private void Put(int from, int to, string key, string value) => Add(from, to, KvRequest.Of(new KvStep(KvAction.Put, key, value)), default(KvReply));

    private void Get(int from, int to, string key, string? value, long version) =>
        Add(from, to, KvRequest.Of(new KvStep(KvAction.Get, key)), new KvReply(value, version, 0, 0));

    private void Delete(int from, int to, string key, long deleted) =>
        Add(from, to, KvRequest.Of(new KvStep(KvAction.Delete, key)), new KvReply(null, 0, 0, deleted));

    private void Swap(int from, int to, string key, string expected, string value) =>
        Add(from, to, new KvRequest([new KvCompare(key, expected)], [new KvStep(KvAction.Put, key, value)], []), default(KvReply));

    private void Unanswered(int from, string key, string value) =>
        _calls.Add(new KvCall(0, KvRequest.Of(new KvStep(KvAction.Put, key, value)), TimeSpan.FromSeconds(from)));

    private void Add(int from, int to, KvRequest request, params KvReply[] replies)
    {
        var call = new KvCall(0, request, TimeSpan.FromSeconds(from));
        call.Answer(new KvResponse(true, replies, 0), TimeSpan.FromSeconds(to));
        _calls.Add(call);
    }
}
