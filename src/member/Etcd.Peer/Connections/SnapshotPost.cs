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

    /// <summary>Paths of their own: Go's etcd would take a message without a database for an empty database.</summary>
    public const string PartPath = "/raft/snapshot/part", MessagePath = "/raft/snapshot/message";

    private readonly string _peer = NetworkContext.Hex(peerId);
    private readonly Refusals _refusals = new(peerId, context);
    private readonly CancellationTokenSource _stopping = new();
    private readonly Lock _lock = new();
    private Task _running = Task.CompletedTask;
    private long _postedBytes; // Of the transfer that runs.

    /// <summary>How long the response to a part may take. It begins short, because a proxy that loses a response keeps the connection
    /// open. It doubles each time that it runs out, for slow disks and links, until a transfer succeeds.</summary>
    private TimeSpan _partPatience = context.Options.ReadTimeout;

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
        ulong index = snapshot.Message.Snapshot?.Metadata.Index ?? 0;
        context.Log.Info(
            "sending database snapshot", ("snapshot-index", index), ("remote-peer-id", _peer), ("bytes", snapshot.DatabaseBytes));
        context.Metrics.SnapshotsSending.With(_peer).Increment();
        long began = context.Clock.GetTimestamp();
        bool succeeded = false;
        try
        {
            long bytes = await TransferAsync(snapshot);
            (succeeded, _partPatience) = (true, context.Options.ReadTimeout);
            status.Activate();
            context.Log.Info(
                "sent database snapshot",
                ("snapshot-index", index), ("remote-peer-id", _peer), ("bytes", bytes), ("took", context.Clock.GetElapsedTime(began)));
            context.Metrics.SnapshotsSent.With(_peer).Increment();
            context.Metrics.SnapshotSendSeconds.With(_peer).Observe(context.Clock.GetElapsedTime(began));
        }
        catch (Exception e)
        {
            string reason = _stopping.IsCancellationRequested ? "stopped" : PeerFailure.Describe(e);
            context.Log.Warn("failed to send database snapshot", ("snapshot-index", index), ("remote-peer-id", _peer), ("error", reason));
            // Unlike in etcd, the member stays active: while its streams are up, nothing would make it active again.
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

    /// <returns>Bytes on the wire.</returns>
    private async Task<long> TransferAsync(OutgoingSnapshot snapshot)
    {
        _postedBytes = 0;
        bool isInParts = await snapshot.TrySendPartsAsync(PostPartAsync, _stopping.Token);
        BodyWriter body = SnapshotUpload.BodyOf(snapshot, dialect(), hasDatabase: !isInParts);
        return await PostAsync(isInParts ? MessagePath : Path, body, length: null, _stopping.Token)
            ? _postedBytes
            : throw new IOException("the receiver no longer has the database");
    }

    private async Task<bool> PostPartAsync(ReadOnlyMemory<byte> part, CancellationToken cancellationToken)
    {
        try
        {
            return await PostAsync(PartPath, (body, token) => body.WriteAsync(part, token).AsTask(), part.Length, cancellationToken);
        }
        catch (Exception failure) when (!cancellationToken.IsCancellationRequested)
        {
            throw new PeerCallException(PeerFailure.Describe(failure));
        }
    }

    /// <returns>False if the receiver lacks the parts that came before.</returns>
    private async Task<bool> PostAsync(string path, BodyWriter writeAsync, long? length, CancellationToken cancellationToken)
    {
        string url = urls.Pick();
        using var cancel = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        TimeSpan longest = context.Options.SnapshotAnswerTimeout;
        TimeSpan patience = path != Path && _partPatience < longest ? _partPatience : longest;
        var limit = new StallLimit(cancel, context.Options.SnapshotStallTimeout, patience);
        limit.Progress();
        using HttpRequestMessage request = PeerDialer.Request(HttpMethod.Post, url, path);
        context.Sign(request);
        var upload = new SnapshotUpload(writeAsync, limit, length);
        request.Content = upload;
        try
        {
            using HttpResponseMessage response = await context.Dialer.Requests.SendAsync(request, cancel.Token);
            if (response.StatusCode is not (HttpStatusCode.NoContent or HttpStatusCode.Conflict))
                throw await _refusals.ExplainAsync(response, url, cancel.Token);
            _postedBytes += upload.Bytes;
            context.Metrics.SentBytes.With(_peer).Add(upload.Bytes);
            return response.StatusCode == HttpStatusCode.NoContent;
        }
        catch
        {
            if (cancel.IsCancellationRequested)
                _partPatience = patience * 2;
            urls.Unreachable(url);
            throw;
        }
    }
}
