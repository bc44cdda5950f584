using Etcd.TestKit;
using Year;

namespace Consumers.Scenario;

/// <summary>The scenario of docs/consumers.md, on one cluster that several consumers share.</summary>
internal sealed class Trial(Cluster cluster, Judge[] judges, string folder)
{
    /// <param name="program">What the members are swapped for. With Go's etcd, the run shows how the consumers fare without us.</param>
    public static async Task<Outcome> RunAsync(string program, bool hasPassword, Consumer[] consumers)
    {
        RealTool.RequireRoot();
        RealTool.RequirePrivateNetwork();
        using Cluster cluster = await Task.Run(() => new Cluster(hasPassword));
        string title = (program == Cluster.Go ? "Go alone" : "Swap") + (hasPassword ? ", password" : "");
        string folder = Directory.CreateTempSubdirectory("etcd-consumers-").FullName;
        Judge[] judges = [.. consumers.Select(static consumer => new Judge(consumer))];
        try
        {
            if (hasPassword)
                await cluster.EnableAuthenticationAsync();
            var shell = new Shell(folder, new Dictionary<string, string>());
            await Task.WhenAll(consumers.Select(consumer => Task.Run(() => consumer.StartAsync(cluster, shell))));
            await new Trial(cluster, judges, folder).RunStagesAsync(program);
        }
        finally
        {
            Array.ForEach(consumers, static consumer => consumer.Dispose());
            cluster.SaveLogs(folder);
        }
        return new Outcome(title, judges, folder);
    }

    private async Task RunStagesAsync(string program)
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
