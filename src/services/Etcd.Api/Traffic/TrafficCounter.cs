using Etcd.Api.Pipeline;
using Etcd.Api.Records;
using Etcd.Api.Services;
using Etcd.Audit.Records;
using Etcd.Protocol;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Requests;
using Etcd.Protocol.Traffic;
using Etcd.Server;

namespace Etcd.Api.Traffic;

/// <summary>Counts calls by user, address and key prefix, and only while somebody waits for the figures (docs/operate/top.md).</summary>
public sealed class TrafficCounter(IMember member, TimeProvider clock) : IRecordListener
{
    private const int MostSamples = 8, LongestMilliseconds = 60_000, MostKeyBytes = 4096;

    private static readonly EtcdError s_badRequest =
        new(StatusCode.InvalidArgument, "etcdserver: duration_ms must be 1 to 60000, and prefix_depth must not be negative");

    private static readonly EtcdError s_tooMany =
        new(StatusCode.ResourceExhausted, $"etcdserver: {MostSamples} callers are counting already; try again when one has finished");

    private readonly Lock _lock = new();
    private volatile TrafficSample[] _samples = [];

    /// <summary>Three full tables of the longest names.</summary>
    public static Cost Cost { get; } =
        static _ => new Need(3 * HeavyHitters.Capacity * ((2 * HeavyHitters.LongestName) + 128), NeedKind.Parked);

    internal bool IsCounting => _samples.Length > 0;

    /// <exception cref="EtcdException">The request is invalid, or too many others are running.</exception>
    public async Task<TopResponse> CountAsync(TopRequest request, CancellationToken cancellationToken)
    {
        if (request.DurationMs is < 1 or > LongestMilliseconds || request.PrefixDepth < 0)
            throw new EtcdException(s_badRequest);
        int depth = request.PrefixDepth == 0 ? KeyPrefix.DefaultDepth : (int)Math.Min(request.PrefixDepth, HeavyHitters.LongestName);
        var sample = new TrafficSample(depth, request.ByBytes);
        lock (_lock)
            _samples = _samples.Length < MostSamples ? [.. _samples, sample] : throw new EtcdException(s_tooMany);
        try
        {
            await Task.Delay(TimeSpan.FromMilliseconds(request.DurationMs), clock, cancellationToken);
        }
        finally
        {
            lock (_lock)
                _samples = [.. _samples.Where(other => other != sample)];
        }
        TopResponse response = sample.Rank();
        (response.Header, response.Members) = (new ResponseHeaders(member).Create(), member.Cluster.Current.Members.Count);
        return response;
    }

    void IRecordListener.Recorded(in CallRecord record)
    {
        TrafficSample[] samples = _samples;
        // Monitoring would fill the tables of a quiet cluster.
        if (samples.Length == 0 || record.Verb.Kind == VerbKind.Probe || record.Verb == Verbs.Console || record.Verb == Verbs.Debug)
            return;
        int writes = record.Verb.Kind == VerbKind.Change ? 1 : 0;
        // What a stream has sent so far belongs to its earlier watches.
        long bytes = record.Call.Message.Length + (record.Verb == Verbs.Watch ? 0 : record.Call.ResponseBytes);
        var call = new Tally(1 - writes, writes, record.IsRejected ? 1 : 0, bytes);
        Requester requester = record.Requester;
        Subject subject = record.ReadSubject(MostKeyBytes);
        // Without authentication, a certificate still tells the clients apart.
        foreach (TrafficSample sample in samples)
            sample.Add(requester.User ?? requester.CertificateName, requester.Address, subject.Items, call);
    }
}
