namespace Consumers.Scenario;

/// <summary>The scenario of docs/start/consumers.md. Each step waits until every consumer has done its job after the step before.</summary>
internal sealed class Stages(Cluster cluster, Judge[] judges, string folder)
{
    public async Task RunAsync(string program)
    {
        int killed = 0;
        await RunStageAsync("start", static () => Task.CompletedTask);
        await RunStageAsync("swap", RestartsWith(program));
        await RunStageAsync("restart", [cluster.CompactAsync, .. RestartsWith(program)]);
        await RunStageAsync("kill", async () => killed = await cluster.KillLeaderAsync(), () => cluster.StartAsync(killed, program));
        await RunStageAsync("cut", () => cluster.RestartFirstCutOffAsync(program));
        await RunStageAsync("back", [cluster.ReconnectFirstAsync, .. RestartsWith(Cluster.Go)]);
    }

    private Func<Task>[] RestartsWith(string program) =>
        [.. Enumerable.Range(0, Cluster.Members).Select<int, Func<Task>>(member => () => cluster.RestartAsync(member, program))];

    private async Task RunStageAsync(string stage, params Func<Task>[] steps)
    {
        TestContext.Current.TestOutputHelper?.WriteLine($"{DateTime.UtcNow:HH:mm:ss} {stage}, with logs in {folder}");
        foreach (Func<Task> step in steps)
        {
            Task running = step();
            await Task.WhenAll([running, .. judges.Select(judge => judge.WorkThroughAsync(stage, running))]);
        }
        await Task.WhenAll(judges.Select(judge => judge.CheckAfterAsync(stage)));
    }
}
