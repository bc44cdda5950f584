using System.Text.Json.Nodes;

namespace Etcd.TestKit;

/// <summary>The version that a cluster of Go's etcd agrees on a moment after its first election.</summary>
public static class AgreedVersion
{
    /// <summary>Waits until the member at that address reports a version other than the provisional 3.0.</summary>
    public static async Task WaitAsync(string hostAndPort)
    {
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        using var limit = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        var url = new Uri($"http://{hostAndPort}/version");
        while ((string?)JsonNode.Parse(await http.GetStringAsync(url, limit.Token))!["etcdcluster"] is "not_decided" or "3.0.0")
            await Task.Delay(20, limit.Token);
    }
}
