using System.Security.Cryptography;
using Etcd.Client;
using Etcd.TestKit;
using Etcd.TestKit.Processes;
using Interop.Servers;

namespace Interop.Security;

/// <summary>Each program with <c>--key-password-file</c>. Clients that are not ours have a plain key.</summary>
public sealed class EncryptedKeyTests : IDisposable
{
    private readonly TempDirectory _folder = new();
    private readonly TestPki _pki = new();
    private readonly TestPair _server, _client, _plain;
    private readonly string _passwords;

    public EncryptedKeyTests()
    {
        (_server, _client, _plain) = (_pki.Encrypt(_pki.Issue(), "first"), _pki.Encrypt(_pki.Issue(""), "second"), _pki.Issue());
        _passwords = _pki.Write("passwords", "first\nsecond\n");
    }

    private string PasswordFlag => $"--key-password-file={_passwords}";

    private string[] Serving => ["--cert-file", _server.Cert, "--key-file", _server.Key, "--trusted-ca-file", _pki.CaFile];

    [Theory]
    [InlineData("--key-password-file=<(cat passwords)")]
    [InlineData("--key-password-file=%d/passwords")]
    public void Member_WithEveryKeyEncrypted_ServesGosClientAndSigns(string passwordFlag)
    {
        string auditKey = _folder.Combine("audit.pem"), audit = _folder.Combine("audit.log");
        Run(RealTool.Require("openssl", "openssl"), "genpkey", "-algorithm", "ed25519", "-aes256", "-pass", "pass:first", "-out", auditKey);
        string[] flags =
        [
            .. Serving, .. Peering(_server), $"--auth-token=jwt,sign-method=ES256,priv-key={_client.Key}",
            $"--audit-log-path={audit}", $"--audit-signing-key-file={auditKey}",
        ];
        using var member = new EtcdProcess(EtcdProgram.Ours, _folder.Combine("data"), "m1", flags)
        {
            Wrapper = ["bash", "-c", $"cd {_pki.Folder}; CREDENTIALS_DIRECTORY=$PWD exec \"$@\" {passwordFlag}", "bash"],
        };
        member.Start();

        GoCtl(member.Endpoint, "user add root:pw");
        GoCtl(member.Endpoint, "auth enable");

        Assert.Equal("OK\n", GoCtl(member.Endpoint, "--user=root:pw put k v"));
        member.Stop();
        Run(OurProgram.Native("etcdutl"), "audit", "verify", audit, "--checkpoint", _folder.Combine("data/audit/checkpoint"));
    }

    [Fact]
    public void Member_WithAnEncryptedPeerKey_ReplicatesToGo()
    {
        using var cluster = new ProcessCluster(
            _folder, [new(EtcdProgram.Ours, [.. Peering(_server), PasswordFlag]), new(EtcdProgram.Debian(), Peering(_plain))], []);
        cluster.Start();

        cluster.Members[0].Ctl.Run("put", "k", "v");

        Assert.Equal("k\nv\n", cluster.Members[1].Ctl.Run("get", "k"));
    }

    [Theory]
    [InlineData("--peer-cert-file=CERT --peer-key-file=KEY", "opens it")]
    [InlineData("--auth-token=jwt,sign-method=ES256,priv-key=KEY", "opens it")]
    [InlineData("--audit-log-path=- --audit-signing-key-file=KEY", "opens it")]
    [InlineData("--discovery-token=t --discovery-endpoints=127.0.0.1:1 --discovery-cert=CERT --discovery-key=KEY", "opens it")]
    [InlineData("--ca-dir=CERT.d", "does not protect a managed member")]
    public void Member_ThatCannotUseThePassword_FailsItsCheckAndItsStart(string flags, string reason)
    {
        _pki.Write("passwords", "mistyped");
        flags = flags.Replace("=CERT", $"={_server.Cert}", StringComparison.Ordinal)
            .Replace("=KEY", $"={_server.Key}", StringComparison.Ordinal);
        using var member = new EtcdProcess(EtcdProgram.Ours, _folder.Combine("data"), "m1", [.. flags.Split(' '), PasswordFlag]);

        ToolResult check = RealTool.Run(EtcdProgram.Ours, ["check", "--", .. member.Flags]);
        Assert.NotEqual(0, member.RunToEnd());

        Assert.Contains(reason, check.Output + check.Error, StringComparison.Ordinal);
        Assert.Contains(reason, member.Log, StringComparison.Ordinal);
        Assert.DoesNotContain("mistyped", member.Log, StringComparison.Ordinal);
    }

    [Fact]
    public void Doctor_AfterTheTokenKeysPasswordWasRemoved_WarnsOfTheNextStart()
    {
        using EtcdProcess member =
            EtcdProcess.StartNew(_folder, EtcdProgram.Ours, $"--auth-token=jwt,sign-method=ES256,priv-key={_client.Key}", PasswordFlag);

        _pki.Write("passwords", "first");

        member.LastRun.WaitUntil(
            () => RealTool.Run(OurProgram.Native("etcdctl"), [$"--endpoints={member.Endpoint}", "doctor"]).Output
                .Contains("could not start again", StringComparison.Ordinal),
            "doctor does not warn");
    }

    [Fact]
    public void PkiCheck_OfAFolder_ReadsTheKeyThatTheManualNames()
    {
        File.Copy(_server.Key, _folder.Combine("server-key.p8"));

        Assert.Matches("server-key.p8: is encrypted", RealTool.Run(OurProgram.Native("etcdctl"), ["pki", "check", _folder.Path]).Output);
    }

    [Fact]
    public async Task EtcdctlAndLibrary_ReachGosMember()
    {
        using EtcdProcess member = StartGo();
        string etcdctl = OurProgram.Native("etcdctl"), endpoints = $"--endpoints=https://{member.Endpoint}";
        string connection = $"etcd://{member.Endpoint}?ca={_pki.CaFile}&cert={_client.Cert}&key={_client.Key}";
        string[] v3 = [endpoints, .. Dialing(_client), "--dial-timeout=30s", "--command-timeout=30s"];
        string[] v2 = [endpoints, "--ca-file", _pki.CaFile, "--cert-file", _client.Cert, "--key-file", _client.Key, "--timeout=30s"];
        using var client = new EtcdClient($"{connection}&key-password-file={_passwords}");

        Run(etcdctl, [.. v3, PasswordFlag, "put", "k", "v"]);
        Run("/usr/bin/env", ["ETCDCTL_API=2", $"ETCDCTL_KEY_PASSWORD_FILE={_passwords}", etcdctl, .. v2, "--total-timeout=30s", "ls"]);
        Run(etcdctl, ["pki", "check", .. Dialing(_server), PasswordFlag]);

        Assert.Equal("v", await client.Kv.GetStringAsync("k", TestContext.Current.CancellationToken));
        string withoutPassword = $"{_client.Key} is encrypted: .*key-password-file";
        Assert.Matches(withoutPassword, RealTool.Run(etcdctl, [.. v3, "get", "k"]).Error);
        Assert.Matches(withoutPassword, Assert.ThrowsAny<CryptographicException>(() => new EtcdClient(connection)).Message);
    }

    [Fact]
    public void GrpcProxy_DecryptsTheKeysOfBothSides()
    {
        using EtcdProcess member = StartGo();
        using var proxy = new FrontProcess(
            EtcdProgram.Ours, "grpc-proxy", [$"--endpoints={member.Endpoint}", .. Serving, .. Dialing(_client), PasswordFlag]);

        Assert.Equal("OK\n", GoCtl(proxy.Endpoint, "put k v"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void V2ProxyAndDiscoveryService_DecryptTheKeysOfBothSides(bool isDiscovery)
    {
        using EtcdProcess member = StartGo();
        string address = $"127.0.0.1:{Ports.Next()}";
        string[] discovery =
        [
            "discovery", $"--addr={address}", $"--etcd=https://{member.Endpoint}", .. Serving[..4],
            "--etcd-cacert", _pki.CaFile, "--etcd-cert", _client.Cert, "--etcd-key", _client.Key,
        ];
        string[] proxy =
        [
            "--proxy=on", $"--listen-client-urls=https://{address}", $"--initial-cluster=default=http://127.0.0.1:{member.PeerPort}",
            $"--data-dir={_folder.Combine("proxy")}", .. Serving,
        ];
        string[] request = ["-f", "--noproxy", "*", .. Dialing(_plain), $"https://{address}/{(isDiscovery ? "new" : "v2/keys")}"];

        using var front = new ServerProcess(EtcdProgram.Ours, [.. isDiscovery ? discovery : proxy, PasswordFlag]);

        front.WaitUntil(() => RealTool.Run(RealTool.Require("curl", "curl"), request).ExitCode == 0, "no request reaches the member");
    }

    public void Dispose()
    {
        _pki.Dispose();
        _folder.Dispose();
    }

    private static string Run(string program, params string[] arguments) => RealTool.Run(program, arguments).Succeeded().Output;

    private string[] Dialing(TestPair pair) => ["--cacert", _pki.CaFile, "--cert", pair.Cert, "--key", pair.Key];

    private string[] Peering(TestPair pair) =>
        ["--peer-cert-file", pair.Cert, "--peer-key-file", pair.Key, "--peer-trusted-ca-file", _pki.CaFile];

    private EtcdProcess StartGo() => EtcdProcess.StartNew(
        _folder, EtcdProgram.Debian(),
        "--cert-file", _plain.Cert, "--key-file", _plain.Key, "--trusted-ca-file", _pki.CaFile, "--enable-v2");

    private string GoCtl(string endpoint, string command) => Run(
        RealTool.RequireEtcd35("etcdctl"),
        [$"--endpoints={endpoint}", .. Dialing(_plain), "--dial-timeout=30s", "--command-timeout=30s", .. command.Split(' ')]);
}
