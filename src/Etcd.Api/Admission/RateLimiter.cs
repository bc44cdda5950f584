using Etcd.Api.Services;
using Etcd.Foundation;
using Etcd.Foundation.Metrics;
using Etcd.Grpc;
using Etcd.Grpc.Server;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Wire;
using Etcd.Server;

namespace Etcd.Api.Admission;

/// <summary>Refuses key-value requests beyond the rates of <c>--limits-file</c> (docs/limits.md#request-rates). Thread-safe.</summary>
public sealed class RateLimiter(IMember member, MetricRegistry registry, TimeProvider clock)
{
    private readonly Callers _callers = new(member);
    private readonly MetricFamily<Counter> _refused = registry.AddCounterFamily(
        "etcd_server_rate_limited_requests_total", "Requests that an entry of --limits-file has refused.", "user", "prefix");

    private readonly long _started = clock.GetTimestamp();
    private readonly Lock _lock = new();
    private volatile LimitRule[] _rules = [];

    private double Now => clock.GetElapsedTime(_started).TotalSeconds;

    /// <summary>Replaces the limits. Those that stay the same keep their balance.</summary>
    public void Use(IEnumerable<RateLimit> limits) =>
        _rules = [.. limits.Distinct().Select(limit => Array.Find(_rules, rule => rule.Limit == limit) ?? new LimitRule(limit))];

    /// <summary>A handler that asks the limits first.</summary>
    internal GrpcHandler Guard(RequestOpKind kind, GrpcHandler handler) => call => _rules.Length == 0 ? handler(call) : RunAsync(call, kind, handler);

    private async ValueTask<GrpcStatus> RunAsync(ServerCall call, RequestOpKind kind, GrpcHandler handler)
    {
        string user = (await _callers.RequireUserAsync(call)).UserName;
        List<(LimitRule Rule, long Keys)> charges = [];
        foreach (LimitRule rule in _rules)
        {
            if (rule.KeysOf(user, kind, call.Message.Span, member.Kv) is { } keys)
                charges.Add((rule, keys));
        }
        lock (_lock)
        {
            if (FindRefusal(call, user, charges) is { } refusal)
                return refusal;
            Charge(user, charges, times: 1, call.Message.Length);
        }
        GrpcStatus status = default;
        try
        {
            return status = await handler(call);
        }
        finally
        {
            lock (_lock)
            {
                // Callers without the right to a prefix must not use up its rates.
                if (status.Code is StatusCode.PermissionDenied or StatusCode.InvalidArgument)
                    Charge(user, charges, times: -1, -call.Message.Length);
                else
                    Charge(user, charges, times: 0, call.ResponseBytes);
            }
        }
    }

    /// <param name="times">How often the request and its keys count.</param>
    private void Charge(string user, List<(LimitRule Rule, long Keys)> charges, int times, long bytes)
    {
        foreach ((LimitRule rule, long keys) in charges)
            rule.AllowanceOf(user).Charge(Now, times, bytes, times * keys);
    }

    private GrpcStatus? FindRefusal(ServerCall call, string user, List<(LimitRule Rule, long Keys)> charges)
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
}
