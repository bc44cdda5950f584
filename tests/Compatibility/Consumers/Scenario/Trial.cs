using Etcd.TestKit;
using Etcd.TestKit.Processes;

namespace Consumers.Scenario;

/// <summary>One run of the <see cref="Stages"/>, on a cluster that several consumers share.</summary>
internal static class Trial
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
            await new Stages(cluster, judges, folder).RunAsync(program);
        }
        finally
        {
            Array.ForEach(consumers, static consumer => consumer.Dispose());
            cluster.SaveLogs(folder);
        }
        return new Outcome(title, judges, folder);
    }
}
