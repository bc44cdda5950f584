using System.Net;
using System.Net.Http.Headers;
using Etcd.Client;
using Etcd.Foundation.Logging;
using Etcd.Hosting.Configuration;
using Etcd.Protocol.Errors;
using Etcd.TestKit;

namespace Etcd.Hosting.Tests;

public sealed class LostQuorumTests
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    /// <summary>The member still counts as the leader, for as long as its election timeout lasts.</summary>
    [Fact]
    public async Task Change_RightAfterAVoterWasAddedThatDoesNotRun_IsRejectedWithItsReason()
    {
        using var folder = new TempDirectory();
        string[] arguments =
        [
            $"--data-dir={folder.Combine("data")}", "--listen-client-urls=http://127.0.0.1:0", "--advertise-client-urls=http://127.0.0.1:1",
            "--listen-peer-urls=http://127.0.0.1:0", "--unsafe-no-fsync", "--enable-v2", "--election-timeout=50000",
        ];
        await using EtcdServer server =
            await EtcdServer.StartAsync(CommandLine.Parse(arguments, new Dictionary<string, string>()).Options, Logger.None, Cancellation);
        string url = $"http://{server.ClientEndPoints[0]}";
        using var client = new EtcdClient(new EtcdClientOptions { Endpoints = [url] });
        ulong self = (await client.Cluster.AddAsync(["http://127.0.0.1:1"], isLearner: false, Cancellation)).Header.MemberId;

        await AssertRejectedAsync(() => client.Cluster.AddAsync(["http://127.0.0.1:2"], isLearner: false, Cancellation));
        await AssertRejectedAsync(() => client.Cluster.RemoveAsync(self, Cancellation));
        // Go's v2 API names no reason. A read barrier would wait for longer than this.
        using var http = new HttpClient { Timeout = TimeSpan.FromSeconds(40) };
        using var body = new StringContent("""{"peerURLs":["http://127.0.0.1:2"]}""", new MediaTypeHeaderValue("application/json"));
        using HttpResponseMessage v2 = await http.PostAsync(new Uri($"{url}/v2/members"), body, Cancellation);
        Assert.Equal(HttpStatusCode.InternalServerError, v2.StatusCode);

        static async Task AssertRejectedAsync(Func<Task> change)
        {
            EtcdClientException rejection = await Assert.ThrowsAnyAsync<EtcdClientException>(change);
            Assert.True(rejection.Is(EtcdError.NotEnoughStartedMembers), rejection.Message);
        }
    }
}
