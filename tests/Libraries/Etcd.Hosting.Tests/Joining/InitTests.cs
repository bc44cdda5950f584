using Etcd.Client;
using Etcd.Enrollment.Joining;
using Etcd.Foundation.Files;
using Etcd.Foundation.Platform;
using Etcd.Hosting.Configuration;
using Etcd.Pki.Managed;
using Etcd.Server.Boot;
using Etcd.TestKit;

namespace Etcd.Hosting.Tests.Joining;

public sealed class InitTests
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("snapshot_count: 100", "snapshot_count is not a setting")]
    [InlineData("archive-retention: 48h", "nothing is archived")]
    [InlineData("auth-token: jwt,sign-method=ES257", "invalid auth options")]
    public async Task MistakeInTheSettings_IsShownByInitAndCheck(string line, string expected)
    {
        await using var cluster = new ManagedCluster();
        Directory.CreateDirectory(cluster.PathOf("a"));
        await File.WriteAllTextAsync(cluster.PathOf("a", "etcd.yaml"), line + "\n", Cancellation);

        Assert.Matches(expected, await cluster.InitAsync("a"));
        Assert.Matches(expected, await ManagedCluster.RunAsync("check", "--config-file", cluster.PathOf("a", "etcd.yaml")));
    }

    [Fact]
    public async Task FirstStart_TheFirstResponseThatAClientGets_HasAuthenticationOn()
    {
        await using var cluster = new ManagedCluster();
        await cluster.InitAsync("a");
        // The member's own certificate is accepted by the client port, and is not a user's.
        using var nobody = new EtcdClient(new EtcdClientOptions { Endpoints = [$"https://127.0.0.1:{cluster.PortsOf("a").Client}"] }
            .UseTls(cluster.PathOf("a", "ssl/ca.pem"), cluster.PathOf("a", "ssl/server.pem"), cluster.PathOf("a", "ssl/server-key.pem")));
        Task starting = cluster.StartAsync("a");

        await Wait.UntilAsync(async () =>
            (await Assert.ThrowsAsync<EtcdClientException>(() => nobody.Kv.PutAsync("k", "v", Cancellation))).Description
                == "etcdserver: permission denied");

        await starting;
        using EtcdClient root = cluster.RootOf("a");
        await root.Kv.PutAsync("k", "v", Cancellation);
        int enabled = cluster.Log.IndexOf("authentication is on", StringComparison.Ordinal);
        Assert.InRange(enabled, 0, cluster.Log.IndexOf("ready to serve client requests", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Restart_AfterTheOperatorTurnedAuthenticationOff_LeavesItOff()
    {
        await using ManagedCluster cluster = await ManagedCluster.StartNewAsync();
        using EtcdClient root = cluster.RootOf("a");
        await root.Auth.DisableAsync(Cancellation);
        await cluster.StopAsync("a");

        await cluster.StartAsync("a");

        using EtcdClient again = cluster.RootOf("a");
        Assert.False((await again.Auth.StatusAsync(Cancellation)).Enabled);
    }

    [Theory]
    [InlineData("file:key,file:/old", "file:HERE/key,file:/old")]
    [InlineData("vault:transit/etcd?token-file=token", "vault:transit/etcd?token-file=HERE/token")]
    [InlineData("pkcs11:token=t?pin-source=file:pin&module-path=m", "pkcs11:token=t?pin-source=file:HERE/pin&module-path=m")]
    [InlineData("file:%d/key", "file:%d/key")]
    public async Task Key_WithARelativePath_IsWrittenWithAnAbsoluteOne(string given, string written)
    {
        await using var cluster = new ManagedCluster();
        await cluster.InitAsync("a", $"--encryption-key={given}");
        Assert.Equal(written.Replace("HERE", Environment.CurrentDirectory, StringComparison.Ordinal), cluster.OptionsOf("a").EncryptionKey);
    }

    [Fact]
    public async Task Files_AreKnownSettingsAndPrivateKeys()
    {
        await using var cluster = new ManagedCluster();
        await cluster.InitAsync("a", "--certificate-lifetime=2m", "--encryption-key=pkcs11:token=t?pin-value=1234");

        ParsedCommandLine parsed = CommandLine.Parse(["--config-file", cluster.PathOf("a", "etcd.yaml")], new Dictionary<string, string>());

        Assert.DoesNotContain(parsed.Notices, static notice => notice.Level == Foundation.Logging.LogLevel.Warn);
        Assert.Equal(TimeSpan.FromMinutes(2), cluster.OptionsOf("a").CertificateLifetime);
        string[] secret = [.. Directory.GetFiles(cluster.PathOf("a"), "*", SearchOption.AllDirectories)
            .Where(static file => File.ReadAllText(file) is var text && (text.Contains("PRIVATE KEY") || text.Contains("pin-value")))];
        Assert.Equal(6, secret.Length);
        if (Os.IsUnix)
            Assert.All(secret, static file => Assert.Equal(FilePermissions.Private, File.GetUnixFileMode(file)));
    }

    [Theory, SystemTest]
    [InlineData("node-a.invalid", "0.0.0.0", "0.0.0.0")]
    [InlineData("localhost", "localhost", "localhost")]
    [InlineData("127.0.1.1", "127.0.1.1", "127.0.1.1")]
    [InlineData("[::1]", "[::1]", "[::1]")]
    [InlineData("2001:db8::1", "[2001:db8::1]", "127.0.0.1 [2001:db8::1]")]
    public async Task Address_GivesListenersThatDoNotOverlap(string address, string forPeers, string forClients)
    {
        await using var cluster = new ManagedCluster();

        string said = await cluster.InitAsync("a", $"--address={address}");

        ServerOptions options = cluster.OptionsOf("a");
        Assert.Equal(forPeers, Assert.Single(options.ListenPeerUrls).Host);
        Assert.Equal(forClients, string.Join(' ', options.ListenClientUrls.Select(static url => url.Host).Order(StringComparer.Ordinal)));
        Assert.Equal(address == "node-a.invalid", said.Contains("does not resolve", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Record_ThatCannotBeWritten_IsReported()
    {
        await using ManagedCluster cluster = await ManagedCluster.StartNewAsync();
        File.Delete(cluster.PathOf("a", "ssl/member.state"));
        Directory.CreateDirectory(cluster.PathOf("a", "ssl/member.state"));

        await cluster.JoinAsync("b", await cluster.InviteAsync("b"));
        await cluster.StartAsync("b");

        await cluster.UntilLoggedAsync("cannot record its peers");
    }

    [Theory]
    [InlineData("--name=", "has no name")]
    [InlineData("--name=a b", "not a member's name")]
    [InlineData("--name=root", "cannot be called root")]
    [InlineData("--address=", "has no address")]
    [InlineData("--address=0.0.0.0", "not an address at which others can reach")]
    [InlineData("--address=https://10.0.0.1:2379", "not an address at which others can reach")]
    [InlineData("--address=fe80::1", "link-local")]
    [InlineData("--address=224.0.0.1", "multicast")]
    [InlineData("--address=b\u00fccher.example", "a certificate cannot hold")]
    [InlineData("--peer-port=70000", "two different ports")]
    [InlineData("--certificate-lifetime=10s", "between 1m and")]
    [InlineData("--archive-url=ftp://host/folder", "invalid --archive-url")]
    [InlineData("--from=", "--from is empty")]
    [InlineData("--copy", "--copy needs --from")]
    [InlineData("--dir=", "--dir is empty")]
    [InlineData("--data-dri=x", "unknown flag")]
    [InlineData("etcd1-token", "takes only flags")]
    public async Task BadFlag_IsRejectedBeforeAnythingIsWritten(string flag, string error)
    {
        await using var cluster = new ManagedCluster();

        BootException rejection = await Assert.ThrowsAnyAsync<BootException>(() => cluster.InitAsync("a", flag));

        Assert.Contains(error, rejection.Message, StringComparison.Ordinal);
        Assert.False(Directory.Exists(cluster.PathOf("a")));
    }

    [Theory]
    [InlineData("data/member/wal/0.wal", "holds the data of a member")]
    [InlineData("member/snap/db", "holds the data of a member")]
    [InlineData("ca/ca-key.pem", "does not overwrite")]
    [InlineData("etcd.yaml", "does not overwrite")]
    public async Task Folder_WithDataOrSettings_IsLeftAsItIs(string file, string error)
    {
        await using var cluster = new ManagedCluster();
        Directory.CreateDirectory(Path.GetDirectoryName(cluster.PathOf("a", file))!);
        await File.WriteAllTextAsync(cluster.PathOf("a", file), "name: mine", Cancellation);

        JoinException rejection = await Assert.ThrowsAsync<JoinException>(() => cluster.InitAsync("a"));

        Assert.Contains(error, rejection.Message, StringComparison.Ordinal);
        Assert.Equal(["name: mine"], Directory.GetFiles(cluster.PathOf("a"), "*", SearchOption.AllDirectories).Select(File.ReadAllText));
    }

    [Fact]
    public async Task Init_Twice_KeepsTheFirstCluster()
    {
        await using var cluster = new ManagedCluster();
        await cluster.InitAsync("a");
        string key = File.ReadAllText(cluster.PathOf("a", "ca/ca-key.pem"));

        await Assert.ThrowsAsync<JoinException>(() => cluster.InitAsync("a"));

        Assert.Equal(key, File.ReadAllText(cluster.PathOf("a", "ca/ca-key.pem")));
    }

    [Fact]
    public async Task Init_KilledBeforeItsEnd_DoesNotStartUntilItIsRepeated()
    {
        await using var cluster = new ManagedCluster();
        await cluster.InitAsync("a");
        new MemberRecord(MemberStage.Preparing, 0, []).Write(cluster.PathOf("a", "ssl/member.state"), ManagedFiles.Real);

        BootException rejection = await Assert.ThrowsAsync<BootException>(() => cluster.StartAsync("a"));
        await cluster.InitAsync("a");
        await cluster.StartAsync("a");

        Assert.Equal("the set-up of this member did not finish", rejection.Message);
        Assert.Single(await cluster.MembersAsync());
    }
}
