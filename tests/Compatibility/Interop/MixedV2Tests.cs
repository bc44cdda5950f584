using System.Net;
using Etcd.TestKit;
using Etcd.TestKit.Processes;

namespace Interop;

/// <summary>The v2 requests that Go's members apply differently from this server.</summary>
public sealed class MixedV2Tests : IDisposable
{
    private const string UpdateDirectory = "?dir=true&prevExist=true&ttl=600";

    private readonly HttpClient _http = new();

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public void Dispose() => _http.Dispose();

    [Fact]
    public async Task Requests_ThroughThisServer_LeaveAllEqual()
    {
        using var cluster = new ProcessCluster([EtcdProgram.Ours, RealTool.RequireEtcd35("etcd"), EtcdProgram.Debian()], "--enable-v2");
        (EtcdProcess ours, EtcdProcess go) = (cluster.Members[0], cluster.Members[1]);
        (EtcdProcess Member, string Request, HttpStatusCode Status)[] puts =
        [
            (ours, "folder/key?value=1", HttpStatusCode.Created),
            (ours, $"folder{UpdateDirectory}", HttpStatusCode.InternalServerError),
            (ours, "folder?prevExist=true&refresh=true&ttl=600", HttpStatusCode.InternalServerError),
            (ours, $"missing{UpdateDirectory}", HttpStatusCode.NotFound),
            (ours, "folder/key?prevExist=true&value=", HttpStatusCode.OK),
            (go, "bytes?value=caf%E9", HttpStatusCode.Created),
            (ours, "bytes?prevValue=caf%E9&value=swapped", HttpStatusCode.InternalServerError),
            (ours, $"{string.Concat(Enumerable.Repeat("d/", 5100))}key?value=1", HttpStatusCode.InternalServerError),
            (ours, "last?value=1", HttpStatusCode.Created),
        ];

        foreach ((EtcdProcess member, string request, HttpStatusCode status) in puts)
            Assert.Equal((request, status), (request, await PutAsync(member, request)));

        Assert.Single((await Task.WhenAll(cluster.Members.Select(member => GetAsync(member, "last")))).Distinct());
    }

    [Fact]
    public async Task Swap_AfterGo35HasRejectedAnUpdate_KeepsItsKeysAndIndexes()
    {
        using var folder = new TempDirectory();
        using EtcdProcess member = EtcdProcess.StartNew(folder, RealTool.RequireEtcd35("etcd"), "--enable-v2");
        await PutAsync(member, "folder/key?value=1");
        Assert.Equal(HttpStatusCode.InternalServerError, await PutAsync(member, $"folder{UpdateDirectory}"));
        await PutAsync(member, "last?value=1");
        string before = await GetAsync(member, "");

        for (int start = 0; start < 2; start++)
        {
            member.Stop();
            member.Start(EtcdProgram.Ours);
            Assert.Equal(before, await GetAsync(member, ""));
        }
        Assert.Equal(HttpStatusCode.OK, await PutAsync(member, $"folder{UpdateDirectory}"));
    }

    private async Task<HttpStatusCode> PutAsync(EtcdProcess member, string request)
    {
        using HttpResponseMessage response = await _http.PutAsync(new Uri($"{member.ClientUrl}/v2/keys/{request}"), content: null, Token);
        return response.StatusCode;
    }

    private Task<string> GetAsync(EtcdProcess member, string key) =>
        _http.GetStringAsync(new Uri($"{member.ClientUrl}/v2/keys/{key}?quorum=true&recursive=true&sorted=true"), Token);
}
