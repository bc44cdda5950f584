using System.Globalization;
using Etcd.Client;

namespace Etcd.Benchmarks.Load;

/// <summary>Ends one leadership after the other, while clients use the other members.</summary>
/// <remarks>A line of input, <c>move|stop|kill|freeze PID…</c> with a process for each endpoint, starts a round. Its line of output has the
/// former leader's place, the requests, the failed ones, the wrong counts, and the longest wait in milliseconds.</remarks>
internal static class LeaderChanges
{
    private const int Clients = 16;

    private static readonly TimeSpan s_calm = TimeSpan.FromMilliseconds(200);
    private static readonly Dictionary<string, int> s_signals =
        new() { ["kill"] = Signals.Kill, ["stop"] = Signals.Terminate, ["freeze"] = Signals.Stop };

    public static async Task RunAsync(string[] endpoints)
    {
        while ((await Console.In.ReadLineAsync())?.Split(' ') is [not "end" and var change, .. var processes])
        {
            int leader = await ClusterLoads.LeaderAsync(endpoints);
            string[] others = [.. endpoints.Where((_, place) => place != leader)];
            CountingClient[] clients =
                [.. Enumerable.Range(0, Clients).Select(i => new CountingClient(new Uri($"http://{others[i % others.Length]}")))];
            await Task.WhenAll(clients.Select(static client => client.ConnectAsync()));
            using var stopping = new CancellationTokenSource();
            var load = Task.WhenAll(clients.Select(client => client.RunAsync(stopping.Token)));
            await Task.Delay(s_calm);

            if (change == "move")
                await MoveAsync(endpoints[leader], others[0]);
            else
                Signals.Send(int.Parse(processes[leader], CultureInfo.InvariantCulture), s_signals[change]);

            await Task.Delay(s_calm);
            await ClusterLoads.LeaderAsync(others);
            await stopping.CancelAsync();
            await load;
            Console.WriteLine(string.Join(
                ' ', leader, clients.Sum(static one => one.Requests), clients.Sum(static one => one.Failed),
                clients.Sum(static one => one.WrongCounts), (int)clients.Max(static one => one.LongestWait).TotalMilliseconds));
            Array.ForEach(clients, static client => client.Dispose());
        }
    }

    private static async Task MoveAsync(string leader, string successor)
    {
        using EtcdClient client = ClientTls.NewClient(leader);
        ulong id = (await client.Maintenance.StatusAsync(successor, CancellationToken.None)).Header.MemberId;
        await client.Maintenance.MoveLeaderAsync(id, CancellationToken.None);
    }
}
