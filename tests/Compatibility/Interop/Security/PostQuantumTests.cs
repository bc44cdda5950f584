using Etcd.TestKit;
using Etcd.TestKit.Processes;

namespace Interop.Security;

/// <summary>The key exchange X25519MLKEM768, with the libraries of the images and, as there, without a configuration of OpenSSL.</summary>
public sealed class PostQuantumTests : IDisposable
{
    private readonly TempDirectory _folder = new();
    private readonly TestPki _pki = new();
    private readonly TestPair _pair;

    public PostQuantumTests() => _pair = _pki.Issue();

    private string[] ClientFlags => ["--cert-file", _pair.Cert, "--key-file", _pair.Key, "--trusted-ca-file", _pki.CaFile];

    [Fact]
    public void MembersAndClients_WithOpenSsl35_UseTheGroupWhereBothSidesHaveIt()
    {
        int[] ports = [Ports.Next(), Ports.Next()];
        using KeyExchangeTap toFirst = new(ports[0]), toSecond = new(ports[1]);
        string cluster = $"m1={toFirst.Url},m2={toSecond.Url}";
        using EtcdProcess first = Launch("m1", ports[0], toFirst, cluster), second = Launch("m2", ports[1], toSecond, cluster);
        first.WaitUntilServing();
        second.WaitUntilServing();
        using KeyExchangeTap ours = new(first.ClientPort), gos = new(first.ClientPort), older = new(first.ClientPort);
        string goEtcdctl = RealTool.RequireEtcd35("etcdctl");

        string report = Call([.. Debian13(OurProgram.Native("etcdctl")), OurProgram.Native("etcdctl")], ours.Url, "doctor", "--security");
        // Go 1.24 has the group, but leaves it off in programs that were written for an earlier Go.
        Assert.Equal("OK\n", Call(["env", "GODEBUG=tlsmlkem=1", goEtcdctl], gos.Url, "put", "k", "v"));
        Assert.Equal("OK\n", Call(["env", "GODEBUG=tlsmlkem=0", goEtcdctl], older.Url, "put", "k", "v"));

        Assert.All([toFirst, toSecond, ours, gos], static tap => Assert.Equal([true], tap.Choices));
        Assert.Equal([false], older.Choices);
        Assert.Matches("\npassed +post-quantum: .*\n +m1, m2: it accepts X25519MLKEM768\n", report);
        // This client sends a key for X25519 only, so the member has to ask for the other.
        Assert.All(
            [first.ClientPort, ports[0]],
            port => Assert.Contains("group: X25519MLKEM768", Handshake(port, "*X25519:X25519MLKEM768"), StringComparison.Ordinal));
    }

    [Fact]
    public void SecurityCheck_ConfigurationWithoutTheGroup_FailsAndNamesIt()
    {
        string configuration = _pki.Write(
            "openssl.cnf", "openssl_conf = init\n[init]\nssl_conf = ssl\n[ssl]\nsystem_default = tls\n[tls]\nGroups = X25519:P-256\n");
        using var member = new EtcdProcess(EtcdProgram.Ours, _folder.Combine("data"), "m1", ClientFlags)
        {
            Wrapper = Debian13(EtcdProgram.Ours, configuration),
        };
        member.Start();

        string report = Call([OurProgram.Native("etcdctl")], $"https://{member.Endpoint}", "doctor", "--security");

        Assert.Matches("warning +post-quantum: .*\n +m1: its OpenSSL 3.5 has X25519MLKEM768, but it is switched off\n", report);
    }

    public void Dispose()
    {
        _pki.Dispose();
        _folder.Dispose();
    }

    private EtcdProcess Launch(string name, int peerPort, KeyExchangeTap tap, string cluster)
    {
        string[] flags =
        [
            .. ClientFlags, "--peer-cert-file", _pair.Cert, "--peer-key-file", _pair.Key, "--peer-trusted-ca-file", _pki.CaFile,
            "--listen-peer-urls", $"https://127.0.0.1:{peerPort}", "--initial-advertise-peer-urls", tap.Url, "--initial-cluster", cluster,
        ];
        var member = new EtcdProcess(EtcdProgram.Ours, _folder.Combine(name), name, flags) { Wrapper = Debian13(EtcdProgram.Ours) };
        member.Launch();
        return member;
    }

    /// <summary>The words that start a program with Debian 13's loader and libraries; its path follows them.</summary>
    private string[] Debian13(string program, string configuration = "/dev/null")
    {
        string libraries = Directory.GetDirectories(Path.Combine(RealTool.RequireOpenSsl35(), "usr/lib"), "*-linux-gnu").Single();
        string folder = Directory.CreateDirectory(_folder.Combine(Guid.NewGuid().ToString("N"))).FullName;
        string loader = Path.Combine(folder, "loader");
        Executable.Copy(Directory.GetFiles(libraries, "ld-linux*").Single(), loader);
        // A program that is not published looks for its assembly beside the process's executable, which is the loader.
        File.CreateSymbolicLink(Path.Combine(folder, Path.GetFileName(program) + ".dll"), program + ".dll");
        return ["env", $"OPENSSL_CONF={configuration}", loader, "--library-path", libraries];
    }

    private string Call(string[] etcdctl, string url, params string[] arguments)
    {
        string[] flags = ["--endpoints", url, "--cacert", _pki.CaFile, "--cert", _pair.Cert, "--key", _pair.Key];
        string[] patience = ["--dial-timeout=30s", "--command-timeout=30s"];
        ToolResult result = RealTool.Run(etcdctl[0], [.. etcdctl[1..], .. flags, .. patience, .. arguments]);
        return result.Output.Length > 0 ? result.Output : result.Error;
    }

    private string Handshake(int port, string groups)
    {
        string openssl = Path.Combine(RealTool.RequireOpenSsl35(), "usr/bin/openssl");
        string[] command =
        [
            .. Debian13(openssl), openssl, "s_client", "-brief", "-connect", $"127.0.0.1:{port}", "-groups", groups,
            "-cert", _pair.Cert, "-key", _pair.Key,
        ];
        return RealTool.Run(command[0], command[1..]).Succeeded().Error;
    }
}
