using static Setup.FollowedAdvice.OperatorSteps;
using static Setup.Machines;

namespace Setup.FollowedAdvice;

/// <summary>Fixes that change a limit or another value.</summary>
public sealed class TuningAdviceTests : IDisposable
{
    private readonly Machines _site = new();

    public void Dispose() => _site.Dispose();

    [Fact]
    public async Task RequestLimits_AreRaised()
    {
        string put = $"head -c 20000 /dev/zero | {As("a", "put large")}";
        string transaction = $@"printf '\nput x 1\nput y 1\nput z 1\n\n\n' | {As("a", "txn")}";
        await _site.InitWithArchiveAsync("max-request-bytes: 10000", "max-txn-ops: 2");

        foreach (string request in (string[])[put, transaction])
            await _site.SetAsync("a", $"{Between(await _site.FailAsync(request), "raise the server's --", ",")}: 100000");
        await _site.RestartAsync("a");

        await _site.RunAsync($"{put} && {transaction}");
        await _site.RestartAllAndRestoreAsync();
    }

    [Fact]
    public async Task Quota_IsRaised()
    {
        string put = $"head -c 900000 /dev/urandom | {As("a", "put $(date +%N)")}";
        await _site.InitWithArchiveAsync("quota-backend-bytes: 3000000");
        await _site.UntilAsync(put, "database space exceeded");
        (string fix, string command) = await _site.AskDoctorAsync("quota");

        await _site.SetAsync("a", $"{Between(fix, "raise --", " ")}: 30000000");
        await _site.RestartAsync("a");
        await _site.RunAsRootAsync(command);

        await _site.RunAsync(put);
        await _site.RestartAllAndRestoreAsync();
    }

    /// <summary>The messages that advise these take a full disk, a slow network or the like, so the test does not provoke them.</summary>
    [Fact]
    public async Task Values_AreChangedMemberByMember()
    {
        string[] lines =
        [
            "archive-retention: 24h", "archive-proof-interval: 0", "audit-log-maxsize: 0", "memory-limit: 1000000000",
            "heartbeat-interval: 200", "election-timeout: 2000", "quota-backend-bytes: 4000000000", "max-request-bytes: 3000000",
            "max-txn-ops: 500", "auto-compaction-retention: 2h", "auth-legacy-clients: true", "cors: https://app.test",
        ];
        await _site.StartManagedClusterAsync();

        await _site.RestartWithAsync("a", [.. lines, "leader-priority: -1"]);
        // The other members apply a write that their own limit would reject.
        await _site.RunAsync($"head -c 1900000 /dev/zero | {As("a", "--endpoints https://$NET.1:2379 put large")}");
        await _site.RestartWithAsync("b", lines);
        await _site.RestartWithAsync("c", lines);

        await _site.EndHealthyAsync();
    }
}
