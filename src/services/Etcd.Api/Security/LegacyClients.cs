using System.Collections.Concurrent;
using System.Net;
using Etcd.Api.Pipeline;
using Etcd.Foundation.Health;
using Etcd.Grpc;
using Etcd.Grpc.Server;
using Etcd.Protocol.Errors;

namespace Etcd.Api.Security;

/// <summary>The rights for calls that Go's etcd did not check before 3.4.42, 3.5.28 and 3.6.9, and that known clients depend on. It reports
/// the callers that it rejects as a health problem, because they have worked until the move. Thread-safe.</summary>
/// <param name="areAdmitted"><c>--auth-legacy-clients</c>.</param>
internal sealed class LegacyClients(bool areAdmitted, TimeProvider clock)
{
    private const int MaxCallers = 32, MaxProgramLength = 40;

    private const string SetTheFlag =
        "upgrade those clients (Patroni to 4.1.1 or later), or set --auth-legacy-clients on every member (docs/secure/users.md)";

    private static readonly TimeSpan s_timeReported = TimeSpan.FromMinutes(10);

    /// <summary>A client that logs in and repeats its call does so within this time.</summary>
    private static readonly TimeSpan s_timeToLogIn = TimeSpan.FromSeconds(3);

    private static readonly HealthProblem s_memberList =
        new(Severity.Warning, "rejects clients that list the members without a valid login") { Fix = SetTheFlag };

    private static readonly HealthProblem s_renewal =
        new(Severity.Warning, "rejects clients that renew leases without a valid login") { Fix = SetTheFlag };

    private static readonly HealthProblem s_compaction = new(Severity.Warning, "rejects compactions by users who lack the role root")
    {
        Fix = "if they are meant to compact, grant them the role root, or let the members compact with --auto-compaction-retention",
    };

    /// <summary>The timestamp of each caller's last rejection.</summary>
    private readonly ConcurrentDictionary<(HealthProblem Problem, string Caller), long> _rejected = new();

    public Right ForMemberList(Right strict) => call => CheckLoginAsync(call, strict, s_memberList);

    public Right ForRenewal(Right strict) => call => CheckLoginAsync(call, strict, s_renewal);

    /// <summary>Only reports rejections. No setting opens compaction, because it drops the history of everybody's keys.</summary>
    public Right ForCompaction(Right strict) => async call =>
    {
        EtcdError? denial = await strict(call);
        if (denial is null)
            _rejected.TryRemove((s_compaction, Describe(call)), out _);
        else if (denial == EtcdError.PermissionDenied)
            Remember(s_compaction, call);
        return denial;
    };

    public void Declare(HealthChecks health) => health.Add("auth-callers", HealthRisk.Clients, () =>
    {
        ForgetOld();
        return _rejected.Keys.GroupBy(static rejection => rejection.Problem, static rejection => rejection.Caller).Select(static callers =>
            callers.Key with
            {
                Cause = "in the last 10 minutes: " + string.Join(", ", callers.Order(StringComparer.Ordinal)),
                NamesUsers = true,
            });
    });

    /// <summary>Whether the caller is Go's client, ours, or the console. They log in when a call is rejected.</summary>
    private static bool LogsInAgain(Call call) =>
        (call.GetHeader("client-api-version") ?? call.GetHeader(GrpcHeaders.ThisMember)) is not null;

    private static string Describe(Call call)
    {
        string agent = call.GetHeader("user-agent") ?? "";
        string program = string.Concat(agent.TakeWhile(static letter => letter is > ' ' and <= '~').Take(MaxProgramLength));
        string address = (call.Connection.RemoteEndPoint as IPEndPoint)?.Address.ToString() ?? "a Unix socket";
        return $"{(program.Length > 0 ? program : "a client")} at {address}";
    }

    private async ValueTask<EtcdError?> CheckLoginAsync(Call call, Right strict, HealthProblem problem)
    {
        EtcdError? denial;
        try
        {
            denial = await strict(call);
        }
        catch (EtcdException rejection)
        {
            denial = rejection.Error;
        }
        if (denial is null)
        {
            ForgetIfRepeated(problem, call);
            return null;
        }
        bool lacksLogin = denial == EtcdError.UserEmpty || denial == EtcdError.InvalidAuthToken || denial == EtcdError.AuthOldRevision;
        if (lacksLogin && areAdmitted)
            return null;
        if (lacksLogin && !LogsInAgain(call))
            Remember(problem, call);
        return denial;
    }

    private void Remember(HealthProblem problem, Call call)
    {
        ForgetOld();
        (HealthProblem, string) key = (problem, Describe(call));
        if (_rejected.Count < MaxCallers || _rejected.ContainsKey(key))
            _rejected[key] = clock.GetTimestamp();
    }

    private void ForgetIfRepeated(HealthProblem problem, Call call)
    {
        if (_rejected.IsEmpty)
            return;
        (HealthProblem, string) key = (problem, Describe(call));
        if (_rejected.TryGetValue(key, out long rejectedAt) && clock.GetElapsedTime(rejectedAt) < s_timeToLogIn)
            _rejected.TryRemove(key, out _);
    }

    private void ForgetOld()
    {
        foreach (var old in _rejected.Where(rejection => clock.GetElapsedTime(rejection.Value) > s_timeReported))
            _rejected.TryRemove(old);
    }
}
