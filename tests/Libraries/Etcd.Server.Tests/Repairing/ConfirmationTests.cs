using Etcd.Server.Peers;
using Etcd.Server.Tests.Clusters;
using Etcd.TestKit;
using Etcd.TestKit.Cluster;

namespace Etcd.Server.Tests.Repairing;

/// <summary>A repair installs only a database whose hash a quorum has.</summary>
public sealed class ConfirmationTests : IAsyncDisposable
{
    /// <summary>For each voter, while the database is on its way.</summary>
    private const int FirstQuestions = 3;

    private readonly LogLines _lines = new();
    private readonly TestCluster _cluster;
    private int _questions;

    public ConfirmationTests() => _cluster = new TestCluster { Log = _lines.Log };

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Fact]
    public async Task Voter_ThatRespondsOnlyAfterTheTransfer_SavesASecondOne() =>
        Assert.Equal(1, await CountTransfersAsync(static _ => throw new PeerCallException("connection refused")));

    [Fact]
    public async Task Voter_ThatAgreesOnlyAfterTheTransfer_DoesNotVouchForIt() =>
        Assert.Equal(2, await CountTransfersAsync(static hash => hash with { Hash = hash.Hash + 1 }));

    private async Task<int> CountTransfersAsync(Func<PeerHash, PeerHash> atFirst)
    {
        await _cluster.StartAsync("a", "b", "c");
        await _cluster["c"].PutSoonAsync("k");
        await _cluster.StopAsync("c");
        await _cluster["a"].PutSoonAsync("later");
        using (FileStream database = File.OpenWrite(Path.Combine(_cluster.DataDirectory("c"), "member/snap/db")))
            database.Write([.. Enumerable.Repeat((byte)0xa5, (int)Math.Min(database.Length, 1 << 20))]);
        // The member with the lower id is the source.
        string witness = TestCluster.PeerUrl(_cluster.Running.MaxBy(static pair => pair.Value.MemberId).Key);
        _cluster.Network.Tampers = (url, hash) =>
            url == witness && Interlocked.Increment(ref _questions) <= FirstQuestions ? atFirst(hash) : hash;

        await (await _cluster.StartOneAsync("c", TestCluster.InitialCluster("a", "b", "c"))).Ready;

        await _cluster.AssertSameStateAsync();
        return _lines.All.Count(static line => line.Contains("fetching another", StringComparison.Ordinal));
    }
}
