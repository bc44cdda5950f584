using Etcd.TestKit.Fakes;

using static Etcd.TestKit.Fakes.ScriptedHttpServer;

namespace Etcd.Archive.Stores.Tests;

public sealed class VersioningTests
{
    private const string Expires = "<NoncurrentVersionExpiration><NoncurrentDays>1</NoncurrentDays></NoncurrentVersionExpiration>";
    private const string Enabled = "<Status>Enabled</Status>";

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(null, false)]
    [InlineData(Enabled + "<Filter><Prefix>etcd/</Prefix></Filter>" + Expires, true)]
    [InlineData(Enabled + "<Filter></Filter>" + Expires, true)]
    [InlineData(Enabled + "<Filter><Prefix>other/</Prefix></Filter>" + Expires, false)]
    [InlineData(Enabled + "<Prefix>other/</Prefix>" + Expires, false)]
    [InlineData(Enabled + "<Filter><Tag><Key>a</Key><Value>b</Value></Tag></Filter>" + Expires, false)]
    [InlineData("<Status>Disabled</Status><Filter></Filter>" + Expires, false)]
    [InlineData(Enabled + "<Filter></Filter>", false)]
    public async Task DoExpire_Rule_CountsOnlyIfItCoversTheArchive(string? rule, bool expires)
    {
        using ScriptedHttpServer server = Serve(rule is null
            ? Error(404, "NoSuchLifecycleConfiguration")
            : Response(200, $"<LifecycleConfiguration><Rule>{rule}</Rule></LifecycleConfiguration>"));
        using IObjectStore store = await OpenAsync();
        Assert.Equal(expires, await store.Versions!.DoExpireAsync(Token));
    }

    [Theory]
    [InlineData("false", "log/2")]
    [InlineData("true", null)]
    public async Task FindFirstDeleted_AfterAnExpiredOne_GivesTheNoncurrentVersion(string isLatest, string? name)
    {
        using ScriptedHttpServer server = Serve(Response(
            200,
            "<ListVersionsResult><IsTruncated>false</IsTruncated>"
            + "<DeleteMarker><Key>etcd/log/1</Key><IsLatest>true</IsLatest></DeleteMarker>"
            + $"<Version><Key>etcd/log/2</Key><IsLatest>{isLatest}</IsLatest></Version></ListVersionsResult>"));
        using IObjectStore store = await OpenAsync();
        Assert.Equal(name, await store.Versions!.FindFirstDeletedAsync("log", Token));
    }

    private static async Task<IObjectStore> OpenAsync()
    {
        IObjectStore store = ObjectStores.Open("s3://archive/etcd");
        Assert.Null(store.Versions);
        await store.ReadAsync("a", 1, Token);
        return store;
    }

    private static ScriptedHttpServer Serve(string response)
    {
        var server = new ScriptedHttpServer(request =>
            request.Line.EndsWith("/etcd/a", StringComparison.Ordinal) ? Response(200, "a", "x-amz-version-id: 1\r\n")
            : request.Line.Contains("versioning", StringComparison.Ordinal)
                ? Response(200, $"<VersioningConfiguration>{Enabled}</VersioningConfiguration>")
                : response);
        AwsEnvironment.Use(server.Endpoint);
        return server;
    }
}
