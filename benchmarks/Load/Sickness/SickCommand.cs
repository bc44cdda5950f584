namespace Etcd.Benchmarks.Load.Sickness;

/// <summary><c>Load sick</c>: one case of <c>benchmarks/Load/sick</c> on one server.</summary>
internal static class SickCommand
{
    public static async Task RunAsync(string name, TimeSpan length, string logs, string[] server)
    {
        using var cluster = new SickCluster(logs, server);
        await cluster.WaitForHealthAsync();
        if (name == "control-plane")
        {
            using var trial = new ControlPlaneTrial(cluster);
            await trial.RunAsync(length);
            return;
        }
        using var clients = new LocalClients(cluster.Endpoints);
        await new FaultTrial(cluster, clients, Fault.All.Single(fault => fault.Name == name)).RunAsync(length);
    }
}
