using System.Net;
using System.Net.Http.Headers;
using System.Threading.Channels;
using Etcd.Foundation;
using Etcd.Foundation.Logging;
using Etcd.Peer.Dialling;
using Etcd.Protocol.Raft;
using Etcd.Server.Peers;

namespace Etcd.Peer.Connections;

/// <summary>Posts single messages to a member, a few at a time: the way for all messages while there is no stream.</summary>
internal sealed class Pipeline
{
    public const string Path = "/raft";

    private const int Workers = 4;
    private const int QueueMessages = 64;
    private const double SecondsPerByte = 1.0 / (1024 * 1024);
    private static readonly MediaTypeHeaderValue s_contentType = new("application/protobuf");

    private readonly Channel<Message> _queue = Channel.CreateUnbounded<Message>();
    private readonly MessageAllowance _allowance;
    private readonly CancellationTokenSource _stopping = new();
    private readonly ulong _peerId;
    private readonly string _peer;
    private readonly UrlPicker _urls;
    private readonly PeerStatus _status;
    private readonly RetryPace _pace;
    private readonly Func<WireDialect> _dialect;
    private readonly NetworkContext _context;
    private readonly Refusals _refusals;
    private readonly Task[] _workers;

    /// <param name="dialect">How the member writes messages itself.</param>
    public Pipeline(ulong peerId, UrlPicker urls, PeerStatus status, RetryPace pace, Func<WireDialect> dialect, NetworkContext context)
    {
        (_peerId, _peer, _urls, _status, _pace, _dialect, _context) = (peerId, NetworkContext.Hex(peerId), urls, status, pace, dialect, context);
        _allowance = new MessageAllowance(QueueMessages, () => context.Member.MaxQueueBytes);
        _refusals = new Refusals(peerId, context);
        _workers = [.. Enumerable.Range(0, Workers).Select(_ => WorkAsync())];
        context.Log.Info("started HTTP pipelining with remote peer", ("local-member-id", context.LocalId), ("remote-peer-id", _peer));
    }

    public QueueOutcome TrySend(Message message) =>
        _allowance.TryTake(message) && _queue.Writer.TryWrite(message) ? QueueOutcome.Queued : QueueOutcome.Full;

    public async Task StopAsync()
    {
        await _stopping.CancelAsync();
        await Task.WhenAll(_workers);
        _context.Log.Info("stopped HTTP pipelining with remote peer", ("local-member-id", _context.LocalId), ("remote-peer-id", _peer));
    }

    private async Task WorkAsync()
    {
        ProcessEnd.MarkEssential();
        await Task.Yield();
        try
        {
            while (true)
            {
                Message message = await _queue.Reader.ReadAsync(_stopping.Token);
                _allowance.Release(message);
                if (!_context.Member.IsOutdated(message))
                    await DeliverAsync(message);
            }
        }
        catch (OperationCanceledException)
        {
            // Stopped.
        }
    }

    private async Task DeliverAsync(Message message)
    {
        if (!_pace.MayPost())
        {
            Lose();
            return;
        }
        string url = _urls.Pick();
        long began = _context.Clock.GetTimestamp();
        try
        {
            long bytes = await PostAsync(message, url);
            _status.Activate();
            _pace.Heard();
            _context.Metrics.SentBytes.With(_peer).Add(bytes);
        }
        catch (Exception e)
        {
            if (_stopping.IsCancellationRequested)
                return;
            _urls.Unreachable(url);
            _pace.Failed(began);
            _status.PostFailed(began, e);
            Lose();
            if (e is not (HttpRequestException or IOException or OperationCanceledException))
                _context.Log.Error("posting a message failed", ("remote-peer-id", _peer), LogField.Error(e));
        }
    }

    private void Lose()
    {
        _context.Metrics.SentFailures.With(_peer).Increment();
        _context.Member.ReportUnreachable(_peerId);
    }

    private async Task<long> PostAsync(Message message, string url)
    {
        byte[] body = MessageCodec.Encode(message, _dialect());
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(_stopping.Token);
        PeerOptions options = _context.Options;
        limit.CancelAfter(options.DialTimeout + options.WriteTimeout + options.ReadTimeout + TimeSpan.FromSeconds(body.Length * SecondsPerByte));
        using HttpRequestMessage request = PeerDialer.Request(HttpMethod.Post, url, Path);
        _context.Sign(request);
        request.Content = new ByteArrayContent(body) { Headers = { ContentType = s_contentType } };
        using HttpResponseMessage response = await _context.Dialer.Requests.SendAsync(request, limit.Token);
        if (response.StatusCode != HttpStatusCode.NoContent)
            throw await _refusals.ExplainAsync(response, url, limit.Token);
        return body.Length;
    }
}
