using System.Net;
using System.Text.Json.Nodes;
using Consumers.Scenario;
using Etcd.TestKit.Processes;

namespace Consumers.Programs;

/// <summary>kube-apiserver stores each new object, and a single watch delivers all of them once and in order.</summary>
/// <remarks>It cannot send a password, so its certificate names the user.</remarks>
internal sealed class Kubernetes : Consumer
{
    private const string ConfigMaps = "namespaces/default/configmaps";

    private KubeApiServer _api = null!;
    private StreamReader _watch = null!;

    public override string Name => "kube-apiserver";

    public override async Task<bool> TryJobAsync(int number)
    {
        _api.Server.MustRun();
        try
        {
            await _api.SendAsync(HttpMethod.Post, ConfigMaps, KubeApiServer.ConfigMap($"map{number}", ""));
        }
        catch (HttpRequestException failure) when (failure.StatusCode == HttpStatusCode.Conflict)
        {
            // An earlier attempt failed only after it had stored the object.
        }
        string? line = await _watch.ReadLineAsync().WaitAsync(TimeSpan.FromMinutes(1));
        Assert.True(line is not null, "its watch has ended");
        Assert.True((string?)JsonNode.Parse(line)!["object"]!["metadata"]!["name"] == $"map{number}", $"in place of map{number}: {line}");
        return true;
    }

    protected override async Task StartAsync()
    {
        string files = $"--etcd-cafile={Cluster.CaFile} --etcd-certfile={Cluster.UserPair.Cert} --etcd-keyfile={Cluster.UserPair.Key}";
        _api = Own(await KubeApiServer.StartAsync(Shell, Cluster.Urls, files));
        await _api.WaitUntilReadyAsync();
        _watch = Own(await _api.WatchAsync(ConfigMaps));
    }
}
