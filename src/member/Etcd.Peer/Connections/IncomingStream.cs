using System.Net;
using System.Net.Sockets;
using Etcd.Foundation;
using Etcd.Foundation.FailPoints;
using Etcd.Foundation.Logging;
using Etcd.Foundation.Metrics;
using Etcd.Peer.Dialling;
using Etcd.Peer.Wire;
using Etcd.Protocol.Raft;
using Etcd.Protocol.Wire;
using Etcd.Server.Peers;
using Etcd.Store.Membership;

namespace Etcd.Peer.Connections;

/// <summary>One of the two streams from a member: dials it, reads messages until the connection breaks, dials again.</summary>
/// <param name="pace">Shared by all that is sent to the member.</param>
/// <param name="learned">Told the member's version at each connection.</param>
/// <param name="heardAgain">Told at the first connection after a silence when that began.</param>
internal sealed class IncomingStream(
    StreamKind kind, ulong peerId, UrlPicker urls, PeerStatus status, RetryPace pace, Action<ClusterVersion> learned, Action<long> heardAgain, NetworkContext context)
{
    private const int QuickDials = 2;

    private static readonly TimeSpan s_quickPause = TimeSpan.FromMilliseconds(2);
    private static readonly ClusterVersion s_firstWithStreams = new(2, 1, 0);

    private readonly string _peer = NetworkContext.Hex(peerId);
    private readonly Counter _receivedBytes = context.Metrics.ReceivedBytes.With(NetworkContext.Hex(peerId));
    private readonly Refusals _refusals = new(peerId, context);
    private readonly LogThrottle _throttle = new(context.Clock, TimeSpan.FromSeconds(10));

    // Since the member's process was last seen to end.
    private bool _wasConnected;
    private long _failedDials;

    // Timestamp; null while the member is heard, or closes its connections in order.
    private long? _silentSince;

    /// <summary>Whether the stream is open. Any thread may ask.</summary>
    public bool IsConnected { get => Volatile.Read(ref field); private set => Volatile.Write(ref field, value); }

    private string Name => StreamKinds.Name(kind);

    /// <summary>Ends when <paramref name="stopping"/> fires, never with an exception.</summary>
    public async Task RunAsync(CancellationToken stopping)
    {
        ProcessEnd.MarkEssential();
        context.Log.Info("started stream reader with remote peer", Fields());
        while (!stopping.IsCancellationRequested)
        {
            long began = context.Clock.GetTimestamp();
            try
            {
                await DialAndReadAsync(began, stopping);
            }
            catch (Exception e)
            {
                // Nothing that a peer does may end this loop: the member would never be heard again.
                if (!stopping.IsCancellationRequested)
                    context.Log.Error("stream reader failed", [.. Fields(), LogField.Error(e)]);
            }
            IsConnected = false;
            // A process that is exiting may still accept a connection, and then reset it. The next attempt shows that it has ended.
            if (_wasConnected && _failedDials is > 0 and <= QuickDials)
                await Task.Delay(s_quickPause, context.Clock, stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            else
                await pace.WaitAsync(began, stopping);
        }
        context.Log.Info("stopped stream reader with remote peer", Fields());
    }

    private async Task DialAndReadAsync(long began, CancellationToken stopping)
    {
        HttpResponseMessage response;
        try
        {
            response = await DialAsync(stopping);
        }
        catch (Exception e) when (!stopping.IsCancellationRequested && e is (HttpRequestException or IOException or OperationCanceledException))
        {
            _failedDials++;
            pace.Failed(began);
            status.Deactivate("dial", Name, e);
            // The machine can be reached and refuses: the process has ended.
            if (_wasConnected && e.InnerException is SocketException { SocketErrorCode: SocketError.ConnectionRefused })
            {
                _wasConnected = false;
                context.Member.ReportEnded(peerId);
            }
            return;
        }
        using (response)
        {
            status.Activate();
            pace.Heard();
            (IsConnected, _wasConnected, _failedDials) = (true, true, 0);
            if (_silentSince is { } since)
                heardAgain(since);
            _silentSince = null;
            context.Log.Info("established TCP streaming connection with remote peer", Fields());
            string? failure = await ReadAllAsync(response, stopping);
            context.Log.Warn("lost TCP streaming connection with remote peer", [.. Fields(), ("error", failure ?? "EOF")]);
            if (failure is not null)
                status.Deactivate("read", Name, failure);
        }
    }

    private async Task<HttpResponseMessage> DialAsync(CancellationToken stopping)
    {
        string url = urls.Pick();
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        limit.CancelAfter(context.Options.DialTimeout + context.Options.ReadTimeout);
        HttpResponseMessage? response = null;
        try
        {
            using HttpRequestMessage request = PeerDialer.Request(HttpMethod.Get, url, $"{StreamKinds.Path(kind)}/{context.LocalId}");
            context.Sign(request);
            request.Headers.TryAddWithoutValidation(PeerHeaders.To, _peer);
            response = await context.Dialer.Streams.SendAsync(request, limit.Token);
            if (response.StatusCode != HttpStatusCode.OK)
                throw await _refusals.ExplainAsync(response, url, limit.Token);
            CheckVersion(response);
            return response;
        }
        catch
        {
            urls.Unreachable(url);
            response?.Dispose();
            throw;
        }
    }

    private void CheckVersion(HttpResponseMessage response)
    {
        string? header = response.Headers.TryGetValues(PeerHeaders.Version, out IEnumerable<string>? values) ? values.FirstOrDefault() : null;
        if (!PeerVersionRules.TryRead(header, out ClusterVersion version))
            throw new PeerProtocolException($"{header} is not a version");
        if (version < s_firstWithStreams)
            throw new PeerProtocolException("unsupported stream type");
        learned(version);
    }

    /// <returns>What went wrong; null if the stream ended in order or the member closed the connection.</returns>
    private async Task<string?> ReadAllAsync(HttpResponseMessage response, CancellationToken stopping)
    {
        try
        {
            await using Stream body = await response.Content.ReadAsStreamAsync(stopping);
            using var input = new FrameReader(body, context.Options.ReadTimeout, stopping);
            IStreamDecoder decoder = kind == StreamKind.Append ? new AppendDecoder(input, context.Member.MemberId, peerId) : new GeneralDecoder(input);
            while (await decoder.ReadAsync(stopping) is { } received)
            {
                string? drop = null;
                FailPoint.Ask("raftDropHeartbeat", ref drop);
                if (drop is null)
                    Deliver(received);
            }
            return null;
        }
        catch (PeerSilentException e) when (!stopping.IsCancellationRequested)
        {
            _silentSince = context.Clock.GetTimestamp() - (long)(context.Options.ReadTimeout.TotalSeconds * context.Clock.TimestampFrequency);
            return e.Message;
        }
        catch (Exception e) when (!stopping.IsCancellationRequested && e is (IOException or HttpRequestException or WireFormatException))
        {
            return PeerFailure.Describe(e);
        }
    }

    private void Deliver(in ReceivedMessage received)
    {
        Message message = received.Message;
        if (LinkHeartbeat.Is(message))
        {
            context.Metrics.ReceivedBytes.With("0").Add(received.Bytes);
            return;
        }
        _receivedBytes.Add(received.Bytes);
        // A snapshot without its database would leave a member without data; SnapshotEndpoint takes both.
        if (!message.Type.MayTravel() || message.Type == MessageType.Snap)
            throw new PeerProtocolException($"a stream carries a message of type {message.Type}");
        if (context.Member.Receive(message) is not { } refusal)
            return;
        context.Metrics.ReceivedFailures.With(_peer).Increment();
        if (refusal != MessageRefusal.Stopped && _throttle.TryPass(out long held))
        {
            context.Log.Warn(
                "failed to process Raft message",
                ("local-member-id", context.LocalId), ("remote-peer-id", _peer), ("message-type", message.Type.ToString()), ("error", refusal.ToString()), ("held-back", held));
        }
    }

    private LogField[] Fields() => [("stream-reader-type", Name), ("local-member-id", context.LocalId), ("remote-peer-id", _peer)];
}
