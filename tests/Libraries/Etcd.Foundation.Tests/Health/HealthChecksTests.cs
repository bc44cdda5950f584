using Etcd.Foundation.Health;

namespace Etcd.Foundation.Tests.Health;

public sealed class HealthChecksTests
{
    private readonly HealthChecks _checks = new();

    [Fact]
    public void Run_ACheckThrows_ItIsUnknownAndTheOthersRun()
    {
        _checks.Add("broken", HealthRisk.Restore, static () => throw new IOException("no disk"));
        _checks.Add("fine", HealthRisk.Service, static () => []);
        IReadOnlyList<HealthResult> results = _checks.Run();
        Assert.Equal([Severity.Unknown, Severity.Ok], results.Select(static result => result.Level));
        Assert.Equal("no disk", results[0].Problems[0].Cause);
    }

    [Fact]
    public async Task Refresh_ThatDoesNotEndInTime_IsUnknownUntilItEnds()
    {
        var refresh = new TaskCompletionSource();
        _checks.Add("slow", HealthRisk.Restart, static () => [], () => refresh.Task);
        await _checks.RefreshAsync(TimeSpan.FromMilliseconds(1), TimeProvider.System);
        Assert.Equal(Severity.Unknown, _checks.Run()[0].Level);
        refresh.SetResult();
        Assert.Equal(Severity.Ok, _checks.Run()[0].Level);
    }
}
