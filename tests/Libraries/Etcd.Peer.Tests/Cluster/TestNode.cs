using System.Net;
using System.Text;
using Etcd.Foundation.Metrics;
using Etcd.TestKit;
using Etcd.Tls;

namespace Etcd.Peer.Tests.Cluster;

/// <summary>One end of a cluster in this process: a network and a listener on a port of its own around a fake member.</summary>
internal sealed class TestNode : IAsyncDisposable
{
    public const ulong ClusterId = 0xc1;

    private PeerListener _listener;

    private TestNode(ulong id, ulong clusterId, PeerOptions options)
    {
        Options = options;
        Member = new FakeMember(id, clusterId);
        Answers = new FakeAnswers(clusterId);
        Network = new PeerNetwork(options, Metrics, TimeProvider.System, Log.Log);
        _listener = new PeerListener(Network, Answers, options, Log.Log) { IsDataOpenTo = (_, _) => IsDataOpen };
    }

    public bool IsDataOpen { get; set; } = true;

    public FakeMember Member { get; }

    public FakeAnswers Answers { get; }

    public PeerNetwork Network { get; }

    public MetricRegistry Metrics { get; } = new();

    public LogLines Log { get; } = new();

    public PeerOptions Options { get; }

    public int Port { get; private set; }

    public string Url => $"{(Options.Tls is null ? "http" : "https")}://127.0.0.1:{Port}";

    public string MetricsText
    {
        get
        {
            var text = new System.Buffers.ArrayBufferWriter<byte>();
            Metrics.WriteText(text);
            return Encoding.UTF8.GetString(text.WrittenSpan);
        }
    }

    /// <summary>Short times, so that failures are found within a test's patience.</summary>
    public static PeerOptions QuickOptions { get; } = new()
    {
        DialTimeout = TimeSpan.FromSeconds(1),
        ReadTimeout = TimeSpan.FromSeconds(1),
        WriteTimeout = TimeSpan.FromSeconds(1),
        RedialInterval = TimeSpan.FromMilliseconds(20),
        SnapshotStallTimeout = TimeSpan.FromSeconds(1),
        SnapshotAnswerTimeout = TimeSpan.FromSeconds(5),
    };

    /// <summary>For tests in which no time limit is meant to run out.</summary>
    public static PeerOptions PatientOptions { get; } = new()
    {
        DialTimeout = Wait.Limit,
        ReadTimeout = Wait.Limit,
        WriteTimeout = Wait.Limit,
        RedialInterval = QuickOptions.RedialInterval,
        SnapshotStallTimeout = Wait.Limit,
        SnapshotAnswerTimeout = Wait.Limit,
    };

    public static async Task<TestNode> StartAsync(ulong id, ulong clusterId = ClusterId, PeerOptions? options = null, EndPoint? endPoint = null)
    {
        var node = new TestNode(id, clusterId, options ?? PatientOptions);
        await node.ListenAsync(endPoint ?? new IPEndPoint(IPAddress.Loopback, Ports.Next()));
        node.Member.PeerUrls = [node.Url];
        node.Network.Start(node.Member);
        return node;
    }

    /// <summary>Nodes with ids 1, 2, … that know each other.</summary>
    public static async Task<TestNode[]> StartClusterAsync(int count, PeerOptions? options = null)
    {
        TestNode[] nodes = await Task.WhenAll(Enumerable.Range(1, count).Select(id => StartAsync((ulong)id, options: options)));
        foreach (TestNode node in nodes)
        {
            foreach (TestNode other in nodes.Where(other => other != node))
                node.Network.AddPeer(other.Member.MemberId, [other.Url]);
        }
        return nodes;
    }

    public static async Task StopAllAsync(IEnumerable<TestNode> nodes)
    {
        foreach (TestNode node in nodes)
            await node.DisposeAsync();
    }

    /// <summary>Waits until this node has both streams of <paramref name="peer"/>, so that no message takes the slow way.</summary>
    public async Task WaitForStreamsAsync(TestNode peer)
    {
        string id = $"{peer.Member.MemberId:x}";
        await Wait.UntilAsync(() => Log.Count("established TCP streaming connection with remote peer", "stream-writer-type", $"remote-peer-id={id} ") >= 2);
    }

    /// <summary>Closes the listener, as a process that dies.</summary>
    public async Task StopListeningAsync()
    {
        using var now = new CancellationTokenSource(TimeSpan.FromMilliseconds(50));
        await _listener.StopAsync(now.Token);
        await _listener.DisposeAsync();
    }

    public Task ListenAgainAsync()
    {
        _listener = new PeerListener(Network, Answers, Options, Log.Log);
        return ListenAsync(new IPEndPoint(IPAddress.Loopback, Port));
    }

    public async ValueTask DisposeAsync()
    {
        await Network.StopAsync();
        await StopListeningAsync();
    }

    private async Task ListenAsync(EndPoint endPoint)
    {
        _listener.Listen(endPoint, Options.Tls is { } tls ? listener => tls.Secure(listener, ListenerKind.Peer) : null);
        await _listener.StartAsync(CancellationToken.None);
        Port = _listener.EndPoints.Single() is IPEndPoint bound ? bound.Port : 0;
    }
}
