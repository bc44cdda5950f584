using System.Text.Json.Nodes;
using Etcd.TestKit;
using Etcd.TestKit.Processes;

namespace Interop;

public sealed class TokenRaceTests
{
    [Fact]
    public async Task PutsWithAToken_OvertakenByAChangeOfRoles_AreAppliedOnce()
    {
        const int Rounds = 30, Puts = 8;
        using var folder = new TempDirectory();
        using var member = EtcdProcess.StartNew(folder, flags: "--bcrypt-cost=4");
        member.Ctl.Run("user", "add", "root:secret");
        member.Ctl.Run("auth", "enable");
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        JsonNode login = await PostAsync("auth/authenticate", """{"name":"root","password":"secret"}""");
        http.DefaultRequestHeaders.Add("Authorization", (string)login["token"]!);

        for (int round = 0; round < Rounds; round++)
        {
            Task<JsonNode> change = PostAsync("auth/role/add", $$"""{"name":"r{{round}}"}""");
            await Task.WhenAll(Enumerable.Range(0, Puts).Select(_ => PostAsync("kv/put", """{"key":"aw=="}""")).Append(change));
        }

        Assert.Equal($"{Rounds * Puts}", (string?)(await PostAsync("kv/range", """{"key":"aw=="}"""))["kvs"]![0]!["version"]);

        async Task<JsonNode> PostAsync(string path, string json)
        {
            using var content = new StringContent(json);
            using HttpResponseMessage response = await http.PostAsync(new Uri($"http://{member.Endpoint}/v3/{path}"), content);
            string text = await response.Content.ReadAsStringAsync();
            Assert.True(response.IsSuccessStatusCode, text);
            return JsonNode.Parse(text)!;
        }
    }
}
