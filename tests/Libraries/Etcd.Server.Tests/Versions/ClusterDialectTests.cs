using Etcd.Foundation.Logging;
using Etcd.Protocol.Raft;
using Etcd.Server.Peers;
using Etcd.Server.Versions;
using Etcd.Store.Backend;
using Etcd.Store.Membership;
using Etcd.Store.V2;
using Etcd.TestKit.Disks;

namespace Etcd.Server.Tests.Versions;

/// <summary>A member must not speak before it knows its cluster: Go members die of words that they do not know.</summary>
public sealed class ClusterDialectTests : IDisposable
{
    private readonly BatchingBackend _backend = BatchingBackend.Open(new CrashDisk(1), "/db", new BackendOptions(), TimeProvider.System);
    private readonly ScriptedPeer _answers = new();
    private readonly Cluster _cluster;
    private readonly ClusterDialect _dialect;

    public ClusterDialectTests()
    {
        _cluster = new Cluster(_backend, new V2Store(), maxLearners: 1);
        _dialect = new ClusterDialect(1, _cluster, new PeerQuestions(_answers, TimeProvider.System, Logger.None), TimeProvider.System);
    }

    public void Dispose() => _backend.Dispose();

    [Fact]
    public async Task SpeaksV2_VersionNotReplayedYet_WaitsForIt()
    {
        Add(1);
        Add(2);
        Task<bool> answer = _dialect.SpeaksV2Async(CancellationToken.None);
        Assert.False(answer.IsCompleted);
        _cluster.SetVersion(new ClusterVersion(3, 4, 0), inDatabase: false);
        Assert.True(await answer);
    }

    [Fact]
    public async Task SpeaksV2_ProvisionalAndASilentMember_AsksAgain()
    {
        Add(1);
        Add(2);
        _cluster.SetVersion(new ClusterVersion(3, 0, 0), inDatabase: false);
        _answers.Version = null;
        Task<bool> answer = _dialect.SpeaksV2Async(CancellationToken.None);
        Assert.NotEqual(0, _answers.VersionQuestions);
        _answers.Version = "3.5.16";
        Assert.False(await answer); // Silence would have meant v2.
    }

    [Fact]
    public async Task SpeaksV2_ProvisionalAndSilentToTheEnd_SparesTheSilent()
    {
        Add(1);
        Add(2);
        _cluster.SetVersion(new ClusterVersion(3, 0, 0), inDatabase: false);
        Assert.True(await _dialect.SpeaksV2Async(CancellationToken.None));
        _answers.Version = "3.5.16";
        Assert.False(await _dialect.SpeaksV2Async(CancellationToken.None));
        Assert.False(new SurveyResult([new ClusterVersion(3, 7, 0), null]).AllKnowV35);
    }

    [Fact]
    public async Task SpeaksV2_Decided37_DoesNot()
    {
        Add(1);
        _cluster.SetVersion(new ClusterVersion(3, 7, 0), inDatabase: false);
        Assert.False(await _dialect.SpeaksV2Async(CancellationToken.None));
    }

    private void Add(ulong id)
    {
        var member = new StoredMember(id) { PeerUrls = [$"http://127.0.0.1:{2380 + id}"] };
        _cluster.Apply(new ConfChange(id, ConfChangeType.AddNode, id, MemberJson.Encode(member)), inDatabase: false);
    }
}
