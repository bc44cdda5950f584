using System.Text.Json.Nodes;
using Consumers.Scenario;
using Etcd.TestKit;
using Etcd.TestKit.Processes;

namespace Consumers.Programs;

/// <summary>Vault with its storage and its HA lock in etcd. It stays the active node, and returns each secret that it has stored.</summary>
internal sealed class Vault : DaemonConsumer
{
    private readonly string _program = RealTool.RequireFromConda("vault", "vault", "./dev test --long");
    private readonly string _host = $"127.0.0.1:{Ports.Next()}", _clusterHost = $"127.0.0.1:{Ports.Next()}";
    private HttpClient _http = null!;

    public override string Name => "Vault";

    protected override async Task StartAsync()
    {
        await File.WriteAllTextAsync(Shell.PathOf("vault.hcl"), $$"""
            storage "etcd" {
              address = "{{string.Join(',', Cluster.Urls)}}"
              ha_enabled = "true"
              tls_ca_file = "{{Cluster.CaFile}}"
              tls_cert_file = "{{Cluster.Pair.Cert}}"
              tls_key_file = "{{Cluster.Pair.Key}}"
              {{(Cluster.HasPassword ? $"username = \"{Cluster.User}\"\npassword = \"{Cluster.Password}\"" : "")}}
            }
            listener "tcp" {
              address = "{{_host}}"
              cluster_address = "{{_clusterHost}}"
              tls_disable = true
            }
            api_addr = "http://{{_host}}"
            cluster_addr = "https://{{_clusterHost}}"
            disable_cache = true
            disable_mlock = true
            """);
        Launch("env CHECKPOINT_DISABLE=1 AWS_EC2_METADATA_DISABLED=true", _program, "server -config=vault.hcl");
        _http = Own(new HttpClient(new SocketsHttpHandler { UseProxy = false }) { BaseAddress = new Uri($"http://{_host}/v1/") });
        await WaitForAsync("sys/init");
        JsonNode keys = JsonNode.Parse(await PutAsync("sys/init", new() { ["secret_shares"] = 1, ["secret_threshold"] = 1 }))!;
        await PutAsync("sys/unseal", new() { ["key"] = (string?)keys["keys"]![0] });
        _http.DefaultRequestHeaders.Add("X-Vault-Token", (string?)keys["root_token"]);
        await WaitForAsync("sys/health");
        await PutAsync("sys/mounts/secret", new() { ["type"] = "kv" });
    }

    protected override async Task<bool> TryWhileRunningAsync(int number)
    {
        AssertNoLine(Log, "leadership lost");
        await PutAsync($"secret/{number}", new() { ["number"] = number });
        foreach (int stored in new[] { number, number / 2 })
            Assert.Equal(stored, (int?)JsonNode.Parse(await _http.GetStringAsync($"secret/{stored}"))!["data"]!["number"]);
        return true;
    }

    private Task WaitForAsync(string path) =>
        Wait.UntilAsync(async () => await Record.ExceptionAsync(() => _http.GetStringAsync(path)) is null ? null : Log);

    private async Task<string> PutAsync(string path, JsonObject body)
    {
        using var content = new StringContent(body.ToJsonString());
        using HttpResponseMessage response = await _http.PutAsync(path, content);
        return await response.EnsureSuccessStatusCode().Content.ReadAsStringAsync();
    }
}
