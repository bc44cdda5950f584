using System.Collections.Concurrent;
using Etcd.Api.Pipeline;
using Etcd.Api.Records;
using Etcd.Api.Services;
using Etcd.Audit.Records;
using Etcd.Grpc;
using Etcd.Grpc.Server;
using Etcd.Server;

namespace Etcd.Api.Watching;

/// <summary>Implements etcdserverpb.Watch, with one <see cref="WatchSession"/> per call (docs/formats/api.md#watch).</summary>
internal sealed class WatchService
{
    private static readonly TimeSpan s_notificationLimit = TimeSpan.FromSeconds(1);

    /// <summary>The time that clients get to read the last notification. Some, such as .NET's, discard unread data when the connection
    /// ends.</summary>
    private static readonly TimeSpan s_timeToRead = TimeSpan.FromMilliseconds(500);

    private readonly IMember _member;
    private readonly Callers _callers;
    private readonly CallRecords _records;
    private readonly ResponseHeaders _headers;
    private readonly ApiMetrics _metrics;
    private readonly ApiOptions _options;
    private readonly TimeProvider _clock;
    private readonly ConcurrentDictionary<WatchSession, bool> _sessions = new();

    public WatchService(
        IMember member, Callers callers, CallRecords records, ResponseHeaders headers, ApiMetrics metrics, ApiOptions options,
        TimeProvider clock)
    {
        _records = records;
        (_member, _callers, _headers, _metrics, _options, _clock) = (member, callers, headers, metrics, options, clock);
        member.Auth.Changed += WakeAll;
    }

    public IEnumerable<Rpc> Routes =>
    [
        new("etcdserverpb.Watch", "Watch", WatchAsync, MethodKind.BidiStreaming)
        {
            Right = Rights.PerMessage,
            Cost = Costs.Small,
            Verb = Verbs.WatchStream,
        },
    ];

    /// <summary>Tells the clients of quiet watches where they can resume, because the server is about to end their streams.</summary>
    public async Task NotifyBeforeEndAsync()
    {
        Task[] sending = [.. _sessions.Keys.Select(static session => session.NotifyBeforeEnd()?.Task).OfType<Task>()];
        if (sending.Length == 0)
            return;
        await Task.WhenAll(sending).WaitAsync(s_notificationLimit, _clock).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await Task.Delay(s_timeToRead, _clock);
    }

    private async ValueTask<GrpcStatus> WatchAsync(ServerCall call)
    {
        await using var session = new WatchSession(_member, _callers, _records, _headers, _metrics.WatchSends, call, _options, _clock);
        _sessions.TryAdd(session, true);
        try
        {
            await session.RunAsync();
            return GrpcStatus.Ok;
        }
        catch (RpcException)
        {
            _metrics.StreamFailures.With("receive", "watch").Increment();
            throw;
        }
        finally
        {
            _sessions.TryRemove(session, out _);
        }
    }

    private void WakeAll()
    {
        foreach (WatchSession session in _sessions.Keys)
            session.AuthChanged();
    }
}
