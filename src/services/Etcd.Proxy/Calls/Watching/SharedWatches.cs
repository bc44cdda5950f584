using Etcd.Client;
using Etcd.Foundation.Metrics;
using Etcd.Grpc;
using Etcd.Grpc.Server;
using Etcd.Protocol.Rpc;
using Google.Protobuf;
using Metadata = Etcd.Grpc.Metadata;

namespace Etcd.Proxy.Calls.Watching;

/// <summary>etcdserverpb.Watch. Clients that want the same from now on share one watch at a member; any other has one of its own.</summary>
/// <remarks>
/// <code>
/// client ── ClientWatchStream ─┬─ ClientWatch ─┬─ UpstreamWatch ══ member      same caller, key, range and filters
/// client ── ClientWatchStream ─┼─ ClientWatch ─┘
///                              └─ ClientWatch ─── UpstreamWatch ══ member      with prev_kv, from a past revision, or too slow for the others
/// </code></remarks>
internal sealed class SharedWatches
{
    private static readonly ByteString s_zero = ByteString.CopyFrom(0);

    private readonly KeySpace? _keys;
    private readonly Lock _lock = new();
    private readonly Dictionary<string, UpstreamWatch> _groups = new(StringComparer.Ordinal);

    public SharedWatches(Upstream upstream, KeySpace? keys, MetricRegistry registry)
    {
        (Upstream, _keys) = (upstream, keys);
        Joined = registry.AddGauge("etcd_grpc_proxy_watchers_coalescing_total", "Total number of current watchers coalescing");
        SharedEvents = registry.AddCounter("etcd_grpc_proxy_events_coalescing_total", "Total number of events coalescing");
    }

    public Upstream Upstream { get; }

    /// <summary>Watches that cost no watch at a member.</summary>
    public Gauge Joined { get; }

    /// <summary>Responses that no member had to send.</summary>
    public Counter SharedEvents { get; }

    public IEnumerable<ServerMethod> Methods => [new("etcdserverpb.Watch", "Watch", MethodKind.BidiStreaming, call => new ClientWatchStream(this, call).RunAsync())];

    /// <summary>Begins a watch, and returns when its client has been told that it exists, or why not.</summary>
    /// <exception cref="RpcException">No member can say what the current revision is.</exception>
    public async Task StartAsync(ClientWatch watch, WatchCreateRequest asked, ServerCall call)
    {
        // Compat: etcd's proxy does not cut large responses either. A stream that broke between two fragments could not be continued.
        var request = new WatchCreateRequest(asked) { WatchId = 0, Fragment = false };
        if (request.Key.IsEmpty)
            request.Key = s_zero;
        Metadata headers = Upstream.HeadersOf(call);
        if (request.StartRevision == 0 && !request.PrevKv)
        {
            request.ProgressNotify = true; // For clients that join.
            await JoinAsync(watch, request, headers, call);
            return;
        }
        watch.NextRevision = Math.Max(0, request.StartRevision);
        var own = new UpstreamWatch(this, Enter(request), headers, group: null);
        own.Start(watch);
        await own.Started.WaitAsync(call.CancellationToken);
    }

    /// <summary>Gives a watch that a group cannot serve a watch of its own at a member.</summary>
    public void ContinueAlone(ClientWatch watch, UpstreamWatch group)
    {
        var own = new UpstreamWatch(this, new WatchCreateRequest(group.Request) { StartRevision = watch.NextRevision }, group.Headers, group: null);
        own.Start(watch, isKnown: true);
    }

    public void Forget(UpstreamWatch over)
    {
        lock (_lock)
        {
            if (over.Group is { } group && _groups.GetValueOrDefault(group) == over)
                _groups.Remove(group);
        }
    }

    /// <summary>A member's response as clients see it: without the prefix of <c>--namespace</c>.</summary>
    public WatchNews Translate(WatchNews news)
    {
        if (_keys is null || !news.HasEvents)
            return news;
        WatchResponse response = news.ToResponse();
        _keys.Leave(response);
        return WatchNews.Of(response);
    }

    private async Task JoinAsync(ClientWatch watch, WatchCreateRequest request, Metadata headers, ServerCall call)
    {
        string identity = Upstream.IdentityOf(call);
        string group = $"{identity}\0{call.GetHeader("hasleader")}\0{request.ToByteString().ToBase64()}";
        while (true)
        {
            UpstreamWatch source;
            bool isFirst;
            lock (_lock)
            {
                isFirst = !_groups.TryGetValue(group, out source!);
                if (isFirst)
                    _groups[group] = source = new UpstreamWatch(this, Enter(request), headers, group);
            }
            if (isFirst)
                source.Start(watch);
            await source.Started.WaitAsync(call.CancellationToken);
            if (isFirst)
                return;
            if (source.IsOver)
                continue; // Refused, or given up by the client that began it: this one asks for itself.
            // The member that was asked may not have reached what the group has received. The client expects only what comes after this revision.
            ResponseHeader now = await AskNowAsync(request, identity, call);
            now.Revision = Math.Max(now.Revision, source.Position);
            watch.NextRevision = now.Revision + 1;
            await watch.TellAsync(WatchNews.Of(new WatchResponse { Header = now, Created = true }), call.CancellationToken);
            if (source.TryJoin(watch))
                Joined.Increment();
            else
                ContinueAlone(watch, source);
            return;
        }
    }

    /// <summary>The store's current revision. With a user, also checks that he may still read the range: the group's own watch was only checked when it began.</summary>
    private async Task<ResponseHeader> AskNowAsync(WatchCreateRequest watched, string identity, ServerCall call)
    {
        WatchCreateRequest inner = Enter(watched);
        // One key costs a member nothing; counting a large range does.
        var request = new RangeRequest { Key = inner.Key, RangeEnd = identity.Length > 0 ? inner.RangeEnd : ByteString.Empty, CountOnly = true, Serializable = true };
        return RangeResponse.Parser.ParseFrom((await Upstream.AskAsync("/etcdserverpb.KV/Range", request.ToByteArray(), call, isRepeatable: true)).Span).Header;
    }

    private WatchCreateRequest Enter(WatchCreateRequest request)
    {
        WatchCreateRequest inner = request.Clone();
        _keys?.Enter(inner);
        return inner;
    }
}
