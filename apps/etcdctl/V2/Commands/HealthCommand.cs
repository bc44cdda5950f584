using System.Text.Json;
using Etcd.Cli;
using Etcd.Client.V2;
using Etcdctl.V2.Cli;

namespace Etcdctl.V2.Commands;

/// <summary><c>cluster-health</c>.</summary>
internal static class HealthCommand
{
    private static readonly TimeSpan s_pause = TimeSpan.FromSeconds(10);

    private enum Health
    {
        Unreachable,
        Unhealthy,
        Healthy,
    }

    public static V2Command Create() => new("cluster-health", "check the health of the etcd cluster")
    {
        Flags = [Flag.Bool("forever", value: false, "forever check the health every 10 second until CTRL+C").AlsoCalled("f")],
        Run = RunAsync,
    };

    private static async Task RunAsync(V2Run run)
    {
        if (run.Flags.IsOn("forever"))
            run.StayUntilInterrupted();
        V2Client client = Connect(run);
        IReadOnlyList<V2Member> members;
        try
        {
            members = await run.LimitedAsync(client.Members.ListAsync);
        }
        catch (V2Exception)
        {
            run.Terminal.Out.Write("cluster may be unhealthy: failed to list members\n");
            throw;
        }
        while (true)
        {
            bool isHealthy = await CheckAsync(run, client, members);
            if (!run.Flags.IsOn("forever"))
            {
                if (!isHealthy)
                    throw new ExitException(V2ExitCode.ClusterNotHealthy, "");
                return;
            }
            run.Terminal.Out.Write("\nnext check after 10 second...\n\n");
            run.Terminal.Out.FlushOrExit();
            await Task.Delay(s_pause, run.Interrupted);
        }
    }

    // Compat: also 4 if a certificate cannot be read, because the cluster's health is then unknown. Other commands end with 1.
    private static V2Client Connect(V2Run run)
    {
        try
        {
            return run.ConnectWithoutSync();
        }
        catch (ExitException problem)
        {
            throw V2Run.Failed(V2ExitCode.ServerError, problem.Message);
        }
    }

    private static async Task<bool> CheckAsync(V2Run run, V2Client client, IReadOnlyList<V2Member> members)
    {
        int healthy = 0;
        foreach (V2Member member in members)
        {
            if (await CheckAsync(run, client, member) == Health.Healthy)
                healthy++;
        }
        // A member answers "healthy" only while it sees a leader, so one such answer means that there is a quorum.
        run.Terminal.Out.Write(healthy == members.Count ? "cluster is healthy\n" : healthy > 0 ? "cluster is degraded\n" : "cluster is unavailable\n");
        return healthy == members.Count;
    }

    private static async Task<Health> CheckAsync(V2Run run, V2Client client, V2Member member)
    {
        ByteWriter output = run.Terminal.Out;
        if (member.ClientUrls.Count == 0)
        {
            output.Write($"member {member.Id} is unreachable: no available published client urls\n");
            return Health.Unreachable;
        }
        foreach (string url in member.ClientUrls)
        {
            try
            {
                bool isHealthy = SaysHealthy(await run.LimitedAsync(token => client.ReadAsync(new Uri(url), "/health", token)));
                output.Write(isHealthy
                    ? $"member {member.Id} is healthy: got healthy result from {url}\n"
                    : $"member {member.Id} is unhealthy: got unhealthy result from {url}\n");
                return isHealthy ? Health.Healthy : Health.Unhealthy;
            }
            catch (V2Exception problem)
            {
                output.Write($"failed to check the health of member {member.Id} on {url}: Get \"{url}/health\": {problem.Message}\n");
            }
            catch (JsonException problem)
            {
                output.Write($"failed to check the health of member {member.Id} on {url}: {problem.Message}\n");
            }
        }
        output.Write($"member {member.Id} is unreachable: [{string.Join(' ', member.ClientUrls)}] are all unreachable\n");
        return Health.Unreachable;
    }

    /// <remarks>Old servers say <c>true</c>, newer ones <c>"true"</c>.</remarks>
    private static bool SaysHealthy(string answer)
    {
        using JsonDocument document = JsonDocument.Parse(answer);
        return document.RootElement.ValueKind == JsonValueKind.Object
            && document.RootElement.TryGetProperty("health", out JsonElement health)
            && health.ToString() is "true" or "True";
    }
}
