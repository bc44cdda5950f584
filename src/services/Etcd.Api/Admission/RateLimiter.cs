using Etcd.Api.Pipeline;
using Etcd.Foundation;
using Etcd.Foundation.Metrics;
using Etcd.Grpc;
using Etcd.Grpc.Server;
using Etcd.Protocol.Errors;
using Etcd.Server;

namespace Etcd.Api.Admission;

/// <summary>Refuses key-value requests beyond the rates of <c>--limits-file</c> (docs/reference/limits.md#request-rates). Thread-safe.</summary>
public sealed class RateLimiter(IMember member, MetricRegistry registry, TimeProvider clock)
{
    private readonly MetricFamily<Counter> _refused = registry.AddCounterFamily(
        "etcd_server_rate_limited_requests_total", "Requests that an entry of --limits-file has refused.", "user", "prefix");

    private readonly long _started = clock.GetTimestamp();
    private readonly Lock _lock = new();
    private volatile LimitRule[] _rules = [];

    private double Now => clock.GetElapsedTime(_started).TotalSeconds;

    /// <summary>Replaces the limits. Those that stay the same keep their balance.</summary>
    public void Use(IEnumerable<RateLimit> limits) =>
        _rules = [.. limits.Distinct().Select(limit => Array.Find(_rules, rule => rule.Limit == limit) ?? new LimitRule(limit))];

    internal bool Counts(Route route) => _rules.Length > 0 && route.RatedAs is not null;

    /// <summary>Charges the request of an authorized call.</summary>
    /// <returns>Null if no limit can apply to it.</returns>
    internal Admission? Admit(Route route, Call call)
    {
        if (!Counts(route))
            return null;
        string user = call.Caller?.Name ?? "";
        List<(LimitRule Rule, long Keys)> charges = [];
        foreach (LimitRule rule in _rules)
        {
            if (rule.KeysOf(user, route.RatedAs!.Value, call.Message.Span, member.Kv) is { } keys)
                charges.Add((rule, keys));
        }
        lock (_lock)
        {
            if (FindRefusal(call, user, charges) is { } rejection)
                return new Admission(rejection, ChargeResponse: null);
            Charge(user, charges, times: 1, call.Message.Length);
        }
        return new Admission(Rejection: null, () =>
        {
            lock (_lock)
                Charge(user, charges, times: 0, call.ResponseBytes);
        });
    }

    /// <param name="times">How often the request and its keys count.</param>
    private void Charge(string user, List<(LimitRule Rule, long Keys)> charges, int times, long bytes)
    {
        foreach ((LimitRule rule, long keys) in charges)
            rule.AllowanceOf(user).Charge(Now, times, bytes, times * keys);
    }

    private GrpcStatus? FindRefusal(Call call, string user, List<(LimitRule Rule, long Keys)> charges)
    {
        (RateLimit? Limit, string Rate, double Seconds) longest = (null, "", 0);
        foreach ((LimitRule rule, _) in charges)
        {
            if (rule.AllowanceOf(user).FindShortage(Now) is var (rate, seconds) && seconds >= longest.Seconds)
                longest = (rule.Limit, rate, seconds);
        }
        if (longest.Limit is not { } limit)
            return null;
        _refused.With(limit.User ?? "", limit.Prefix).Increment();
        call.RetryAfter = TimeSpan.FromMilliseconds(Math.Min(Math.Floor(longest.Seconds * 1000) + 1, int.MaxValue));
        string scope = (limit.User is null || user.Length == 0 ? "" : $" for user {user}") + (limit.Prefix.Length == 0 ? "" : $" under {limit.Prefix}");
        return new GrpcStatus(
            StatusCode.ResourceExhausted, $"{EtcdError.TooManyRequests.Message}: the limit is {longest.Rate}{scope}; try again in {GoDuration.Format(call.RetryAfter)}");
    }

    /// <summary>Disposing of it charges the response, whose size is known only afterwards.</summary>
    internal sealed record Admission(GrpcStatus? Rejection, Action? ChargeResponse) : IDisposable
    {
        public void Dispose() => ChargeResponse?.Invoke();
    }
}
