using System.Net;
using System.Text.Json;
using Etcd.Foundation;
using Etcd.Foundation.GoText;
using Etcd.Foundation.Logging;
using Etcd.Peer.Dialling;

namespace Etcd.Peer.Connections;

/// <summary>Asks a member for its clock now and then: for the round-trip metric, and to warn of bad links and clocks.</summary>
/// <remarks>Go's etcd probes each peer twice, once for each of its HTTP clients. Ours take the same route, so one probe covers both.</remarks>
internal sealed class Prober(ulong peerId, UrlPicker urls, NetworkContext context)
{
    public const string Path = "/raft/probing";

    // The name in the log lines of Go's etcd, which alerts match.
    private const string RoundTripper = "ROUND_TRIPPER_RAFT_MESSAGE";

    private const int MaxAnswerBytes = 4096;

    private readonly string _peer = NetworkContext.Hex(peerId);
    // etcd looks at its probes twice a minute while they are good, and each 5 s while they are not.
    private readonly LogThrottle _unhealthy = new(context.Clock, TimeSpan.FromSeconds(5));
    private readonly LogThrottle _drift = new(context.Clock, TimeSpan.FromSeconds(30));

    /// <summary>Ends when <paramref name="stopping"/> fires, never with an exception.</summary>
    public async Task RunAsync(CancellationToken stopping)
    {
        TimeSpan roundTrip = TimeSpan.Zero;
        while (!stopping.IsCancellationRequested)
        {
            try
            {
                roundTrip = await ProbeAsync(stopping);
            }
            catch (Exception e)
            {
                if (!stopping.IsCancellationRequested)
                    Warn(roundTrip, e);
            }
            await Task.Delay(context.Options.ProbeInterval, context.Clock, stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private void Warn(TimeSpan roundTrip, Exception problem)
    {
        if (!_unhealthy.TryPass(out _))
            return;
        List<LogField> fields = [("round-tripper-name", RoundTripper), ("remote-peer-id", _peer), ("rtt", roundTrip), ("error", PeerFailure.Describe(problem))];
        if (PeerFailure.Fix(problem) is { } fix)
            fields.Add(("cure", fix));
        context.Log.Warn("prober detected unhealthy status", [.. fields]);
    }

    private async Task<TimeSpan> ProbeAsync(CancellationToken stopping)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        limit.CancelAfter(context.Options.DialTimeout + context.Options.ReadTimeout);
        long sent = context.Clock.GetTimestamp();
        using HttpRequestMessage request = PeerDialer.Request(HttpMethod.Get, urls.Pick(), Path);
        using HttpResponseMessage response = await context.Dialer.Requests.SendAsync(request, limit.Token);
        byte[] body = await ReplyText.ReadAsync(response, MaxAnswerBytes, limit.Token);
        TimeSpan roundTrip = context.Clock.GetElapsedTime(sent);
        if (response.StatusCode != HttpStatusCode.OK)
            throw new HttpRequestException($"unexpected http status {(int)response.StatusCode}");
        context.Metrics.RoundTripSeconds.With(_peer).Observe(roundTrip);
        CheckClock(body, roundTrip);
        return roundTrip;
    }

    private void CheckClock(byte[] body, TimeSpan roundTrip)
    {
        using JsonDocument answer = JsonDocument.Parse(body);
        if (answer.RootElement.ValueKind != JsonValueKind.Object
            || !answer.RootElement.TryGetProperty("Now", out JsonElement now) || now.ValueKind != JsonValueKind.String
            || !GoTime.TryParse(now.GetString(), out long theirs))
        {
            throw new JsonException("the answer does not tell the time");
        }
        long ours = context.Clock.UnixNanoseconds();
        if (ClockDrift.Find(TimeSpan.FromTicks((ours - theirs) / 100), roundTrip) is { } drift && _drift.TryPass(out _))
        {
            context.Log.Warn(
                "prober found high clock drift",
                ("round-tripper-name", RoundTripper), ("remote-peer-id", _peer), ("clock-drift", drift), ("rtt", roundTrip));
        }
    }
}
