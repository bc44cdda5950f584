using System.Net.Sockets;
using Etcd.Client;
using Etcd.Grpc.Client;
using Etcd.Protocol.Errors;
using Etcd.TestKit;
using Etcdctl.Cli;

namespace Etcdctl.Tests.Real;

/// <summary>The line about a failed call names the true cause, and a fix that helps.</summary>
public sealed class FailureTests(RealEtcdFixture fixture)
{
    private const string NoLeader = ": quorum: the cluster has no leader";

    [Fact, SystemTest]
    public async Task QuorumLost_WithAuthentication_IsNamed()
    {
        using var folder = new TempDirectory();
        string url = $"http://127.0.0.1:{Ports.Next()}";
        await WithServerAsync(Flags(folder, url), async () =>
        {
            await UntilSaidAsync(url, "put k v", "OK");
            // The second voter never starts.
            foreach (string line in new[] { "user add root:x", "auth enable", "--user root:x member add b --peer-urls http://127.0.0.1:1" })
                Assert.Equal(0, (await Tool.RunAsync([.. line.Split(' '), "--endpoints", url, "--command-timeout=1m", "--dial-timeout=1m"])).Code);
            await UntilSaidAsync(url, "--user root:x get k", url + NoLeader);
        });
    }

    [Fact, SystemTest]
    public async Task NewCluster_WithoutItsQuorum_IsNamed()
    {
        using var folder = new TempDirectory();
        string url = $"http://127.0.0.1:{Ports.Next()}";
        string[] cluster = ["--initial-advertise-peer-urls=http://127.0.0.1:2", "--initial-cluster=default=http://127.0.0.1:2,b=http://127.0.0.1:1"];
        await WithServerAsync([.. Flags(folder, url), .. cluster], async () =>
        {
            await UntilSaidAsync(url, "put k v", url + NoLeader);
            await UntilSaidAsync(url, "lease grant 5", url + NoLeader);
        });
    }

    [Fact, SystemTest]
    public async Task Refusal_OfOurServer_HasItsFix()
    {
        using var folder = new TempDirectory();
        string url = $"http://127.0.0.1:{Ports.Next()}";
        await WithServerAsync([.. Flags(folder, url), "--max-request-bytes=2000"], async () =>
        {
            await UntilSaidAsync(url, "put k v", "OK");
            Assert.Equal(0, (await Tool.RunAsync("compaction", "2", "--endpoints", url, "--command-timeout=1m")).Code);
            await UntilSaidAsync(url, "get k --rev 1", "Error: etcdserver: mvcc: required revision has been compacted (code = OutOfRange); history is compacted up to revision 2; name a later one\n");
            await UntilSaidAsync(url, $"put k {new string('x', 3000)}", "; send less, or raise the server's --max-request-bytes, which is 2000\n");
            await UntilSaidAsync(url, "user get nobody", "Error: etcdserver: user name not found\n");
        });
    }

    /// <summary>A slow disk causes it, too.</summary>
    [Fact]
    public void RequestTimedOut_IsNotTakenForALostLeader() => Assert.StartsWith(
        "etcdserver: request timed out (code = Unavailable): the cluster did not finish the call in time, and a write may still take effect; ",
        Failure.Describe(new EtcdClientException(status: EtcdError.Timeout)), StringComparison.Ordinal);

    [Fact]
    public void FullDisk_HasItsCodeOnce() => Assert.StartsWith(
        "etcdserver: no space left on device (code = ResourceExhausted); make room", Failure.Describe(new EtcdClientException(status: EtcdError.DiskFull)), StringComparison.Ordinal);

    [Fact]
    public void NameServerFails_StepIsResolve() => Assert.Equal("resolve", new NoConnectionException("", new SocketException((int)SocketError.TryAgain)).Step);

    [Theory]
    [InlineData(0)]
    [InlineData(108)]
    public async Task ImpossibleSocketPath_IsRefused(int bytes)
    {
        string path = new('x', bytes);
        ToolResult result = await Tool.RunAsync("get", "k", "--endpoints", "unix:" + path);
        Assert.Equal($"Error: the path of a unix socket has 1 to 107 bytes, and \"{path}\" has {bytes}\n", result.Error);
    }

    [Fact, SystemTest]
    public async Task MakeMirror_DestinationNotTrusted_NamesItsOwnFlag()
    {
        string source = (await fixture.ServerAsync()).Endpoint;
        using var folder = new TempDirectory();
        await Tool.RunAsync("pki", "up", "--members", "a=127.0.0.1", "--out", folder.Path);
        await using RealEtcd destination = await RealEtcd.StartAsync("--cert-file", folder.Combine("a/ssl/server.pem"), "--key-file", folder.Combine("a/ssl/server-key.pem"));
        await UntilSaidAsync(source, "put failure/k v", "OK");

        ToolResult result = await Tool.RunAsync("make-mirror", "--prefix", "failure/", "--endpoints", source, "https://" + destination.Endpoint);

        Assert.EndsWith("; name the authority of the server's certificate with --dest-cacert\n", result.Error, StringComparison.Ordinal);
    }

    // A member needs time to start and to notice that it has no quorum, and a busy machine may answer too late.
    private static async Task UntilSaidAsync(string endpoint, string line, string text) => await Wait.ForAsync(
        () => Tool.RunAsync([.. line.Split(' '), "--endpoints", endpoint, "--command-timeout=700ms"]),
        result => (result.Output + result.Error).Contains(text, StringComparison.Ordinal),
        line);

    private static string[] Flags(TempDirectory folder, string url) =>
    [
        $"--data-dir={folder.Combine("data")}", $"--listen-client-urls={url}", $"--advertise-client-urls={url}", "--listen-peer-urls=http://127.0.0.1:0",
        "--unsafe-no-fsync", "--bcrypt-cost=4", "--heartbeat-interval=20", "--election-timeout=200", $"--log-outputs={folder.Combine("log")}",
    ];

    private static async Task WithServerAsync(string[] flags, Func<Task> use)
    {
        using var server = new ServerProcess(OurProgram.Server(flags));
        await use();
    }
}
