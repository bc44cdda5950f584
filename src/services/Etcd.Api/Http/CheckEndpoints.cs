using System.Text;
using Etcd.Api.Health;
using Etcd.Http;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Rpc;
using Etcd.Server;
using Microsoft.AspNetCore.Http;

namespace Etcd.Api.Http;

/// <summary><c>/livez</c> and <c>/readyz</c> with their checks, each also on a path of its own
/// (docs/formats/api.md#http-endpoints).</summary>
internal sealed class CheckEndpoints
{
    private readonly List<Check> _live;
    private readonly List<Check> _ready;
    private readonly ApiMetrics _metrics;
    private readonly Func<IEnumerable<string>> _warnings;

    /// <param name="warnings">For the verbose answer: what is or will be wrong without making the member unready.</param>
    public CheckEndpoints(IMember member, MemberProbe probe, ApiMetrics metrics, Func<IEnumerable<string>> warnings)
    {
        _metrics = metrics;
        _warnings = warnings;
        var serializableRead = new Check("serializable_read", token => TryReadAsync(probe, isSerializable: true, token));
        _live = [serializableRead];
        _ready =
        [
            new Check("data_corruption", _ => ValueTask.FromResult(
                member.Alarms.HasCorrupt ? "alarm activated: " + AlarmNames.Of(AlarmType.Corrupt) : null)),
            // A member that is starting is alive, so only readiness asks whether clients get this read.
            serializableRead with
            {
                FindProblemAsync = token => member.Readiness >= Readiness.Readable
                    ? serializableRead.FindProblemAsync(token)
                    : ValueTask.FromResult<string?>(ReadinessText.Of(member)),
            },
            // Without a leader the read would only be refused after its time-out, and probes do not wait that long.
            new Check("linearizable_read", token => member.HasLeader ? TryReadAsync(probe, isSerializable: false, token) : ValueTask.FromResult<string?>(EtcdError.NoLeader.Message)),
            new Check("non_learner", _ => ValueTask.FromResult(
                member.Cluster.Current.Find(member.MemberId) is { IsLearner: true } ? "not supported for learner" : null)),
        ];
    }

    /// <inheritdoc cref="HttpEndpoints.AddReadinessCheck"/>
    public void AddToReady(string name, Func<string?> findProblem) => _ready.Add(new Check(name, _ => ValueTask.FromResult(findProblem())));

    public Task LiveAsync(HttpContext context) => HandleAsync(context, "livez", _live);

    public Task ReadyAsync(HttpContext context) => HandleAsync(context, "readyz", _ready);

    private Task HandleAsync(HttpContext context, string kind, List<Check> checks)
    {
        context.Request.Path.StartsWithSegments("/" + kind, StringComparison.Ordinal, out PathString name);
        if (name.HasValue)
        {
            Check[] one = [.. checks.Where(check => name.Value == "/" + check.Name)];
            return one.Length == 0 ? PlainReply.NotFoundAsync(context) : RunAsync(context, kind, one);
        }
        var excluded = context.Request.Query["exclude"];
        return RunAsync(context, kind, [.. checks.Where(check => !excluded.Contains(check.Name))]);
    }

    private async Task RunAsync(HttpContext context, string kind, Check[] checks)
    {
        if (!HttpMethods.IsGet(context.Request.Method))
        {
            await PlainReply.MethodNotAllowedAsync(context, HttpMethods.Get);
            return;
        }
        var report = new StringBuilder();
        bool isWell = true;
        foreach (Check check in checks)
        {
            string? problem = await check.FindProblemAsync(context.RequestAborted);
            isWell &= problem is null;
            report.Append(problem is null ? $"[+]{check.Name} ok\n" : $"[-]{check.Name} failed: {problem}\n");
            _metrics.HealthCheck.With(kind, check.Name).Set(problem is null ? 1 : 0);
            _metrics.HealthChecks.With(kind, check.Name, problem is null ? "success" : "error").Increment();
        }
        foreach (string warning in _warnings())
            report.Append($"[!]{warning}\n");
        if (!isWell)
        {
            await PlainReply.ErrorAsync(context, StatusCodes.Status503ServiceUnavailable, report.ToString());
            return;
        }
        context.Response.Headers.XContentTypeOptions = "nosniff";
        await PlainReply.TextAsync(context, (context.Request.Query.ContainsKey("verbose") ? report.ToString() : "") + "ok\n");
    }

    private static async ValueTask<string?> TryReadAsync(MemberProbe probe, bool isSerializable, CancellationToken cancellationToken)
    {
        try
        {
            await probe.ReadAsync(isSerializable, cancellationToken);
            return null;
        }
        catch (EtcdException refusal)
        {
            return refusal.Error.Message;
        }
    }

    /// <param name="FindProblemAsync">What is wrong; null if nothing is.</param>
    private sealed record Check(string Name, Func<CancellationToken, ValueTask<string?>> FindProblemAsync);
}
