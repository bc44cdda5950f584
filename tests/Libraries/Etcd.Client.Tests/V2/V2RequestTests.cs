using Etcd.Client.V2;

namespace Etcd.Client.Tests.V2;

public sealed class V2RequestTests
{
    [Theory]
    [InlineData("a", "/v2/keys/a")]
    [InlineData("/a//b/", "/v2/keys/a/b")]
    [InlineData("a/./b/../c", "/v2/keys/a/c")]
    [InlineData("../../members", "/v2/keys/members")]
    [InlineData("", "/v2/keys")]
    [InlineData("/", "/v2/keys")]
    [InlineData("a b?&%41/ü", "/v2/keys/a%20b%3F%26%2541/%C3%BC")]
    public void PathOf_AnyKey_StaysBelowTheRoot(string key, string path) => Assert.Equal(path, V2Request.PathOf("/v2/keys", key));

    [Theory]
    [InlineData("http://h:1", "http://h:1/v2/members?a=1+2&b=%26")]
    [InlineData("https://h:1/etcd/", "https://h:1/etcd/v2/members?a=1+2&b=%26")]
    public void UrlAt_EndpointWithAPath_KeepsIt(string endpoint, string url) =>
        Assert.Equal(url, new V2Request(HttpMethod.Get, "/v2/members") { Query = { ["b"] = "&", ["a"] = "1 2" } }.UrlAt(new Uri(endpoint)));
}
