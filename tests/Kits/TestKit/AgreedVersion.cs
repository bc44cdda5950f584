using System.Text.Json.Nodes;

namespace Etcd.TestKit;

/// <summary>The version that a cluster of Go's etcd agrees on a moment after its first election.</summary>
public static class AgreedVersion
{
    /// <summary>Waits until the member at that address reports a version other than the provisional 3.0.</summary>
    public static async Task WaitAsync(string hostAndPort)
    {
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        var url = new Uri($"http://{hostAndPort}/version");
        await Wait.ForAsync(
            () => http.GetStringAsync(url), static json => (string?)JsonNode.Parse(json)!["etcdcluster"] is not ("not_decided" or "3.0.0"));
    }
}
