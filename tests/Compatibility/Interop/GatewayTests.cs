using Etcd.TestKit;
using Etcd.TestKit.Processes;
using Interop.Servers;

namespace Interop;

/// <summary><c>etcd gateway start</c> between real clients and real members, and beside the real gateway.</summary>
public sealed class GatewayTests : IDisposable
{
    private readonly TempDirectory _folder = new();
    private readonly TestPki _pki = new();

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    /// <summary>Help and refusals in the real program's words; ours adds what to do. After a wrong flag the real program prints its whole help, and
    /// ours says how to get it, so that the error is what a log ends with.</summary>
    [Theory]
    [InlineData("")]
    [InlineData("stop")]
    [InlineData("--help")]
    [InlineData("--nonsense")]
    [InlineData("start --help")]
    [InlineData("start --nonsense=1")]
    [InlineData("start -listen-addr 127.0.0.1:1")]
    [InlineData("start --listen-addr")]
    [InlineData("start --retry-delay 5")]
    [InlineData("start --insecure-discovery=maybe")]
    [InlineData("start --listen-addr foo")]
    [InlineData("start --listen-addr no.such.host.invalid:1")]
    [InlineData("start --listen-addr 127.0.0.1:1 --endpoints foo")]
    [InlineData("start --listen-addr 127.0.0.1:1 --endpoints 127.0.0.1:2 --endpoints foo")]
    [InlineData("start --listen-addr 127.0.0.1:1 --endpoints=")]
    [InlineData("start --listen-addr 127.0.0.1:1 --endpoints no.such.host.invalid:1")]
    [InlineData("start --listen-addr 127.0.0.1:23799 --endpoints http://127.0.0.2:1,http://localhost:23799")]
    [InlineData("start --listen-addr 192.0.2.1:1")]
    public void Refusals_AreTheRealPrograms(string line)
    {
        string[] arguments = ["gateway", .. line.Split(' ', StringSplitOptions.RemoveEmptyEntries)];
        ToolResult theirs = RealTool.Run(EtcdProgram.Debian(), arguments), ours = RealTool.Run(EtcdProgram.Ours, arguments);
        Assert.Equal(theirs.ExitCode, ours.ExitCode);
        string text = (theirs.Output + theirs.Error).Trim();
        Assert.StartsWith(text.StartsWith("Error: ", StringComparison.Ordinal) ? text.Split("\nUsage:")[0] : text, ours.Output + ours.Error, StringComparison.Ordinal);
    }

    /// <summary>TLS goes through: the member sees the client's certificate, the client the member's.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Tls_GoesThrough(bool isMemberOurs)
    {
        TestPair server = _pki.Issue("server"), client = _pki.Issue("client", [TestPki.ClientAuth]);
        using EtcdProcess member = EtcdProcess.StartNew(
            _folder, isMemberOurs ? EtcdProgram.Ours : EtcdProgram.Debian(),
            "--cert-file", server.Cert, "--key-file", server.Key, "--client-cert-auth", "--trusted-ca-file", _pki.CaFile);
        using var gateway = new FrontProcess(EtcdProgram.Ours, "gateway", "--endpoints", $"https://{member.Endpoint}");
        var ctl = new Etcdctl($"https://{gateway.Endpoint}", null, "--cacert", _pki.CaFile, "--cert", client.Cert, "--key", client.Key);
        Assert.Equal("OK", ctl.Run("put", "a", "1").Trim());
        Assert.Equal("a\n1\n", ctl.Run("get", "a"));
        Assert.NotEqual(0, new Etcdctl($"https://{gateway.Endpoint}", null, "--cacert", _pki.CaFile, "--command-timeout", "2s").Try("get", "a").ExitCode);
    }

    [Fact]
    public void Members_DieAndReturn_ClientsGoOn()
    {
        using var cluster = new ProcessCluster([EtcdProgram.Ours, EtcdProgram.Ours, EtcdProgram.Ours]);
        using var gateway = new FrontProcess(EtcdProgram.Ours, "gateway", "--endpoints", string.Join(',', cluster.Members.Select(static member => member.Endpoint)));
        Assert.Equal("OK", gateway.Ctl.Run("put", "a", "1").Trim());
        cluster.Members[0].Kill();
        for (int i = 0; i < 4; i++)
            Assert.Equal("a\n1\n", gateway.Ctl.Run("get", "a"));
        cluster.Members[0].Start();
        cluster.Members[1].Kill();
        for (int i = 0; i < 4; i++)
            Assert.Equal("a\n1\n", gateway.Ctl.Run("get", "a"));
        Assert.Equal(143, gateway.Stop());
    }

    /// <summary>Both gateways find the members by the same SRV records. Go asks /etc/resolv.conf and port 53, so each process gets a file of its
    /// own mounted there, and the name server an address of its own in 127.0.0.0/8.</summary>
    [Fact]
    public async Task Srv_RecordsNameTheMembers_TheInsecureAreTakenWhenAskedFor()
    {
        string debian = EtcdProgram.Debian();
        using EtcdProcess member = EtcdProcess.StartNew(_folder);
        using (DnsServer dns = NameServer.Start())
        {
            string resolver = _folder.Combine("resolv.conf");
            await File.WriteAllTextAsync(resolver, $"nameserver {dns.EndPoint.Address}\n", Cancellation);
            dns.Add("_etcd-client-blue._tcp.example.test", ("m1.example.test", member.ClientPort));
            foreach (string program in new[] { debian, EtcdProgram.Ours })
            {
                string[] flags = ["--discovery-srv", "example.test", "--discovery-srv-name", "blue", "--endpoints", "127.0.0.1:1"];
                string wrapped = MountedProgram.Wrap(_folder, program, resolver);
                using var gateway = new FrontProcess(wrapped, "gateway", [.. flags, "--insecure-discovery"]);
                Wait.ForText(() => gateway.Log, "m1.example.test");
                Assert.Equal("OK", gateway.Ctl.Run("put", "a", "1").Trim());
                using var strict = new FrontProcess(wrapped, "gateway", flags);
                Wait.ForText(() => strict.Log, "\"endpoints\":[\"127.0.0.1:1\"]");
            }
        }
    }

    public void Dispose()
    {
        _pki.Dispose();
        _folder.Dispose();
    }
}
