using System.Net;
using Etcd.Foundation;
using Etcd.Peer.Dialling;
using Etcd.Protocol.Raft;
using Etcd.Server.Peers;

namespace Etcd.Peer.Connections;

/// <summary>Sends databases to a member, one at a time.</summary>
internal sealed class SnapshotPost(ulong peerId, UrlPicker urls, PeerStatus status, Func<WireDialect> dialect, NetworkContext context)
{
    public const string Path = "/raft/snapshot";

    private readonly string _peer = NetworkContext.Hex(peerId);
    private readonly Refusals _refusals = new(peerId, context);
    private readonly CancellationTokenSource _stopping = new();
    private readonly Lock _lock = new();
    private Task _running = Task.CompletedTask;

    /// <summary>Begins to send; ends with one report, whatever happens.</summary>
    public void Send(OutgoingSnapshot snapshot)
    {
        lock (_lock)
        {
            if (_running.IsCompleted && !_stopping.IsCancellationRequested)
            {
                _running = Task.Run(() => SendAsync(snapshot));
                return;
            }
        }
        // Raft asks for one at a time; a second one means that it has given up on the first.
        context.Log.Warn("refused to send a second database snapshot at a time", ("remote-peer-id", _peer));
        Refuse(snapshot, context);
    }

    public static void Refuse(OutgoingSnapshot snapshot, NetworkContext context)
    {
        snapshot.Release();
        context.Member.ReportSnapshot(snapshot.Message.To, succeeded: false);
    }

    public async Task StopAsync()
    {
        await _stopping.CancelAsync();
        Task running;
        lock (_lock)
            running = _running;
        await running;
    }

    private async Task SendAsync(OutgoingSnapshot snapshot)
    {
        ProcessEnd.MarkEssential();
        string url = urls.Pick();
        ulong index = snapshot.Message.Snapshot?.Metadata.Index ?? 0;
        context.Log.Info(
            "sending database snapshot", ("snapshot-index", index), ("remote-peer-id", _peer), ("bytes", snapshot.DatabaseBytes));
        context.Metrics.SnapshotsSending.With(_peer).Increment();
        long began = context.Clock.GetTimestamp();
        bool succeeded = false;
        try
        {
            long bytes = await PostAsync(snapshot, url);
            succeeded = true;
            status.Activate();
            context.Log.Info(
                "sent database snapshot",
                ("snapshot-index", index), ("remote-peer-id", _peer), ("bytes", bytes), ("took", context.Clock.GetElapsedTime(began)));
            context.Metrics.SentBytes.With(_peer).Add(bytes);
            context.Metrics.SnapshotsSent.With(_peer).Increment();
            context.Metrics.SnapshotSendSeconds.With(_peer).Observe(context.Clock.GetElapsedTime(began));
        }
        catch (Exception e)
        {
            string reason = _stopping.IsCancellationRequested ? "stopped" : PeerFailure.Describe(e);
            context.Log.Warn("failed to send database snapshot", ("snapshot-index", index), ("remote-peer-id", _peer), ("error", reason));
            urls.Unreachable(url);
            if (!_stopping.IsCancellationRequested)
                status.Deactivate("post", "sendMsgSnap", reason);
            context.Metrics.SentFailures.With(_peer).Increment();
            context.Metrics.SnapshotSendFailures.With(_peer).Increment();
            context.Member.ReportUnreachable(peerId);
        }
        finally
        {
            context.Metrics.SnapshotsSending.With(_peer).Decrement();
            snapshot.Release();
            context.Member.ReportSnapshot(peerId, succeeded);
        }
    }

    private async Task<long> PostAsync(OutgoingSnapshot snapshot, string url)
    {
        PeerOptions options = context.Options;
        using var cancel = CancellationTokenSource.CreateLinkedTokenSource(_stopping.Token);
        var limit = new StallLimit(cancel, options.SnapshotStallTimeout, options.SnapshotAnswerTimeout);
        limit.Progress();
        using HttpRequestMessage request = PeerDialer.Request(HttpMethod.Post, url, Path);
        context.Sign(request);
        var upload = new SnapshotUpload(snapshot, dialect(), limit);
        request.Content = upload;
        using HttpResponseMessage response = await context.Dialer.Requests.SendAsync(request, cancel.Token);
        if (response.StatusCode != HttpStatusCode.NoContent)
            throw await _refusals.ExplainAsync(response, url, cancel.Token);
        return upload.Bytes;
    }
}
