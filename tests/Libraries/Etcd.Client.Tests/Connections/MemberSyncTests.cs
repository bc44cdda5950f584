using System.Collections.Concurrent;
using Etcd.Client.Connections;
using Etcd.Protocol.Rpc;
using Google.Protobuf;
using Microsoft.Extensions.Logging;

namespace Etcd.Client.Tests.Connections;

/// <summary>Which endpoints a round chooses. An HTTP handler stands in for the members, so no connection is made.</summary>
public sealed class MemberSyncTests : ILogger, IDisposable
{
    private const ulong Own = 7;

    private readonly ConcurrentDictionary<string, MemberListResponse> _serving = new();
    private readonly ConcurrentQueue<string> _asked = new();
    private readonly List<string> _warnings = [];
    private EndpointPool _pool = null!;
    private MemberSync _sync = null!;

    [Fact]
    public async Task Round_AddsOnlyVotersThatRespondForThisCluster()
    {
        Start("a:2379");
        Serve(["a", "b", "learner"], "http://a:2379", "http://b:2379", "http://down:2379", "http://foreign:2379", "ftp://odd");
        _serving["a"].Members.Add(new Member { IsLearner = true, ClientURLs = { "http://learner:2379" } });
        _serving["foreign"] = new MemberListResponse { Header = new() { ClusterId = Own + 1 } };

        await _sync.SyncAsync();

        Assert.Equal(["a:2379", "http://b:2379"], await SyncAsync());
        Assert.Contains("http://down:2379, http://foreign:2379, ftp://odd,", Assert.Single(_warnings), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Round_NoAdvertisedUrlIsReachable_KeepsTheLoadBalancer()
    {
        Start("balancer:2379");
        Serve(["balancer"], "http://a:2379", "http://b:2379");

        Assert.Equal(["balancer:2379"], await SyncAsync());
    }

    [Fact]
    public async Task Round_KeepsAMemberThatIsDown_DropsARemovedOne_AndReturnsToItWhenAllElseFails()
    {
        Start("a:2379");
        Serve(["a", "b", "c"], "http://a:2379", "http://b:2379", "http://c:2379");
        await _sync.SyncAsync();

        Serve(["b"], "http://b:2379", "http://c:2379");
        Assert.Equal(["http://b:2379", "http://c:2379"], await SyncAsync());

        Serve([]);
        Assert.Equal(["a:2379", "http://b:2379", "http://c:2379"], await SyncAsync());
    }

    [Theory]
    [InlineData("https://a:2379", "http://b:2379", "http://c:2379")]
    [InlineData("a:2379", "http://localhost:2379", "http://0.0.0.0:2379", "http://[::1]:2379", "unix://etcd.sock")]
    [InlineData("a:2379", "http://lone:2379")]
    public async Task Round_SendsNothing_InClearTextOrToThisMachineOrForALoneMember(string configured, params string[] advertised)
    {
        Start(configured);
        Serve(["a", "b", "c", "localhost", "lone"], advertised);

        Assert.Equal([configured], await SyncAsync());
        Assert.Equal(["a"], _asked);
    }

    public void Dispose() => _pool.Dispose();

    IDisposable? ILogger.BeginScope<TState>(TState state) => null;

    bool ILogger.IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Warning;

    void ILogger.Log<TState>(
        LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
        _warnings.Add(formatter(state, exception));

    private void Start(string endpoint)
    {
        var options = new EtcdClientOptions
        {
            Endpoints = [endpoint],
            Logger = this,
            ConfigureChannel = channel => channel.HttpHandler = new Members(this),
        };
        _pool = new EndpointPool(options, TimeProvider.System);
        _sync = new MemberSync(_pool, options);
    }

    private void Serve(string[] hosts, params string[] urls)
    {
        var list = new MemberListResponse { Header = new() { ClusterId = Own } };
        list.Members.AddRange(urls.Select(static url => new Member { ClientURLs = { url } }));
        _serving.Clear();
        Array.ForEach(hosts, host => _serving[host] = list);
    }

    private async Task<IReadOnlyList<string>> SyncAsync()
    {
        await _sync.SyncAsync();
        return _pool.Texts;
    }

    private sealed class Members(MemberSyncTests test) : HttpMessageHandler
    {
        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            test._asked.Enqueue(request.RequestUri!.Host);
            if (!test._serving.TryGetValue(request.RequestUri.Host, out MemberListResponse? list))
                throw new HttpRequestException(HttpRequestError.ConnectionError, "connection refused");
            byte[] message = list.ToByteArray();
            byte[] frame = [0, 0, 0, (byte)(message.Length >> 8), (byte)message.Length, .. message];
            return Task.FromResult(new HttpResponseMessage
            {
                Version = request.Version,
                Content = new ByteArrayContent(frame) { Headers = { ContentType = new("application/grpc") } },
                TrailingHeaders = { { "grpc-status", "0" } },
            });
        }
    }
}
