using System.Text;
using System.Text.Json;
using Etcd.Api.Gateway;
using Etcd.Api.Tests.Support;
using Etcd.Protocol.Rpc;

namespace Etcd.Api.Tests;

/// <summary>JSON requests that are long, deep or odd.</summary>
public sealed class GatewayLimitTests
{
    /// <summary>The gateway reserves eight times the text. The connection's buffer and the text itself take two of those.</summary>
    [Theory]
    [InlineData("""{"success":[""", "{}", "]}")]
    [InlineData("""{"compare":[""", """{"version":-1}""", "]}")]
    [InlineData("""{"failure":[{"request_txn":{"success":[""", """{"request_range":{}}""", "]}}]}")]
    [InlineData("""{"unknown":[""", "[]", "]}")]
    public void Request_OfManyElements_TakesNoMoreThanIsReserved(string start, string element, string end)
    {
        byte[] json = Encoding.UTF8.GetBytes(start + string.Join(',', Enumerable.Repeat(element, 2_700_000 / (element.Length + 1))) + end);
        GatewayJson.ParseRequest("{}"u8.ToArray(), TxnRequest.Descriptor);
        long before = GC.GetAllocatedBytesForCurrentThread();

        GatewayJson.ParseRequest(json, TxnRequest.Descriptor);

        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 6L * json.Length);
    }

    [Theory]
    [InlineData("kv/txn", """{"success":[""", "{}", "]}", "too many operations")]
    [InlineData("cluster/member/add", """{"peerURLs":[""", "\"\"", "]}", "peerURLs has more than 10000 values")]
    [InlineData("watch", """{"create_request":{"filters":[""", "0", "]}}", "filters has more than 10000 values")]
    public async Task List_BeyondItsLimit_IsRejected(string path, string start, string element, string end, string reason) => Assert.Contains(
        reason, await PostAsync(path, start + string.Join(',', Enumerable.Repeat(element, 400_000)) + end), StringComparison.Ordinal);

    [Theory]
    [InlineData(22, "\"succeeded\":true")]
    [InlineData(127, "\"succeeded\":true")]
    [InlineData(129, "too many operations")]
    [InlineData(3300, "error unmarshalling request")]
    [InlineData(3400, "exceeded max depth")]
    public async Task Txn_Nested_IsLimitedByItsOperations(int depth, string expected)
    {
        string json = string.Concat(Enumerable.Repeat("""{"success":[{"request_txn":""", depth)) + "{}"
            + string.Concat(Enumerable.Repeat("}]}", depth));

        Assert.Contains(expected, await PostAsync("kv/txn", json), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("""{"key":"YQ==","key":""}""", "")]
    [InlineData("""{"key":"Pj4-Pz8_YQ"}""", ">>>???a")]
    [InlineData("""{"k\u0065y":"Pj4\u002bPz8\/\nYQ==\n"}""", ">>>???a")]
    [InlineData("""{"other":{"key":"Yg=="},"key":"YQ==","range_end":null}""", "a")]
    public void Key_InAnySpelling_IsTheLastOne(string json, string key) => Assert.Equal(
        key, RangeRequest.Parser.ParseFrom(RequestJson.Read(Encoding.UTF8.GetBytes(json), RangeRequest.Descriptor)).Key.ToStringUtf8());

    [Fact]
    public void Message_GivenTwice_IsNotMerged()
    {
        JsonException problem = Assert.Throws<JsonException>(
            static () => RequestJson.Read("""{"perm":{"permType":2},"perm":{}}"""u8, AuthRoleGrantPermissionRequest.Descriptor));

        Assert.Contains("duplicate field \"perm\"", problem.Message, StringComparison.Ordinal);
    }

    private static async Task<string> PostAsync(string path, string json)
    {
        CancellationToken token = TestContext.Current.CancellationToken;
        await using ApiServer server = await ApiServer.StartAsync();
        using var body = new StringContent(json);
        using HttpResponseMessage response = await server.Http.PostAsync(new Uri("/v3/" + path, UriKind.Relative), body, token);
        return await response.Content.ReadAsStringAsync(token);
    }
}
