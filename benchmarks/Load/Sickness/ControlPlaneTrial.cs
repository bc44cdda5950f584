using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net.Http.Headers;
using System.Text;
using System.Text.Json.Nodes;
using Etcd.TestKit.Disks;

namespace Etcd.Benchmarks.Load.Sickness;

/// <summary>Uses one kube-apiserver for each member, while one disk after the other hangs.</summary>
/// <remarks>It prints the members' endpoints, and reads the line <c>TOKEN URL…</c> once the script has started the control plane.
/// Then it prints the cells of one row for each disk.</remarks>
internal sealed class ControlPlaneTrial(SickCluster cluster) : IDisposable
{
    private const string ConfigMaps = "/api/v1/namespaces/kube-system/configmaps";
    private const string Leases = "/apis/coordination.k8s.io/v1/namespaces/kube-system/leases";

    private static readonly string[] s_controllers = ["kube-controller-manager", "kube-scheduler"];

    /// <summary>The time for a disk to catch up before the next one hangs.</summary>
    private static readonly TimeSpan s_recovery = TimeSpan.FromSeconds(3);

    private readonly HttpClient _http = ClientTls.NewHttpClient();
    private readonly ConcurrentQueue<Sample> _samples = new();
    private string[] _servers = [];

    public async Task RunAsync(TimeSpan length)
    {
        Console.WriteLine(string.Join(' ', cluster.Endpoints));
        if ((await Console.In.ReadLineAsync())?.Split(' ') is not [string token, .. var servers])
            return;
        _servers = servers;
        _http.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue("Bearer", token);
        int first = await ClusterLoads.LeaderAsync(cluster.Endpoints);
        for (int turn = 0; turn < SickCluster.Size; turn++)
            await HangAsync((first + turn) % SickCluster.Size, length);
    }

    public void Dispose() => _http.Dispose();

    private async Task HangAsync(int sick, TimeSpan length)
    {
        _samples.Clear();
        string role = await ClusterLoads.LeaderAsync(cluster.Endpoints) == sick ? "leader" : "follower";
        (string[] holders, ulong firstTerm) = (await HoldersAsync(), await cluster.TermAsync());
        await Console.Error.WriteLineAsync($"{DateTime.UtcNow:O}: the disk of m{sick} hangs");
        cluster.Disks[sick].Delay(SyncDelayer.Forever);
        var load = Task.WhenAll(_servers.Select((_, member) => UseAsync(member, length + s_recovery)));
        await Task.Delay(length);
        cluster.Heal();
        await load;

        int failed = _samples.Count(static one => one.Failure is not null), lost = holders.Except(await HoldersAsync()).Count();
        Console.WriteLine(string.Join(
            " | ", $"m{sick}, {role}", Writes(member => member == sick), Writes(member => member != sick), _samples.Count, failed, lost,
            await cluster.TermAsync() - firstTerm, failed + lost == 0 ? "met" : "missed"));
    }

    private string Writes(Func<int, bool> counts)
    {
        double[] sorted =
            [.. _samples.Where(one => one.Kind == SampleKind.Put && counts(one.Member)).Select(static one => one.Milliseconds).Order()];
        return $"{sorted[sorted.Length / 2]:N1}; {sorted[^1]:N0}";
    }

    /// <returns>For each controller, who has its lease and since when.</returns>
    private Task<string[]> HoldersAsync() => Task.WhenAll(s_controllers.Select(async name =>
    {
        JsonNode lease = JsonNode.Parse(await _http.GetStringAsync(new Uri($"{_servers[0]}{Leases}/{name}")))!["spec"]!;
        return $"{name} {lease["holderIdentity"]} {lease["acquireTime"]}";
    }));

    private async Task UseAsync(int member, TimeSpan length)
    {
        List<Task> rounds = [];
        for (var time = Stopwatch.StartNew(); time.Elapsed < length; await Task.Delay(200))
            rounds.Add(UseOnceAsync(member));
        await Task.WhenAll(rounds);
    }

    /// <summary>Creates an object and reads it through the next API server. The list makes that server's watch cache catch up.</summary>
    private async Task UseOnceAsync(int member)
    {
        (string name, int next) = ($"sick-{Guid.NewGuid()}", (member + 1) % _servers.Length);
        if (await SendAsync(member, ConfigMaps, name, $$"""{"metadata": {"name": "{{name}}"} }"""))
        {
            await SendAsync(next, $"{ConfigMaps}/{name}", name);
            await SendAsync(next, $"{ConfigMaps}?fieldSelector=metadata.name={name}", name);
        }
        await SendAsync(member, "/readyz", "ok");
    }

    /// <returns>Whether the request succeeded with a response that contains the expected text.</returns>
    private async Task<bool> SendAsync(int member, string path, string expected, string? body = null)
    {
        using var request = new HttpRequestMessage(body is null ? HttpMethod.Get : HttpMethod.Post, _servers[member] + path);
        request.Content = body is null ? null : new StringContent(body, Encoding.UTF8, "application/json");
        long sent = Stopwatch.GetTimestamp();
        string? failure;
        try
        {
            using HttpResponseMessage response = await _http.SendAsync(request);
            string text = await response.Content.ReadAsStringAsync();
            failure = response.IsSuccessStatusCode && text.Contains(expected, StringComparison.Ordinal) ? null : text;
        }
        catch (Exception problem) when (problem is HttpRequestException or OperationCanceledException)
        {
            failure = problem.Message;
        }
        _samples.Enqueue(new Sample(body is null ? SampleKind.Get : SampleKind.Put, member, member, sent, failure));
        if (failure is not null)
            await Console.Error.WriteLineAsync($"{DateTime.UtcNow:O}: {request.Method} {path} at m{member}: {failure}");
        return failure is null;
    }
}
