using Etcd.TestKit;
using Etcd.TestKit.Processes;

namespace Setup;

/// <summary>Parsing all CAs of the machine takes longer than the rest of a small member's start.</summary>
public sealed class MachineAuthorityTests : IDisposable
{
    private readonly TempDirectory _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public void Member_WithItsOwnCa_NeverReadsThem()
    {
        using var pki = new TestPki();
        TestPair pair = pki.Issue();
        var machines = new WatchedFile(pki.CaFile, _folder.Combine("machines.pem"));
        using var cluster = new ProcessCluster(
            _folder, [new(EtcdProgram.Ours, []), new(EtcdProgram.Ours, [])],
            "--peer-cert-file", pair.Cert, "--peer-key-file", pair.Key, "--peer-trusted-ca-file", pki.CaFile);
        cluster.Members.ForEach(member => member.Wrapper = WithAuthorities(machines.Path));

        cluster.Start();

        Assert.Equal("OK\n", cluster.Ctl.Run("put", "k", "v"));
        machines.AssertUnread();
    }

    [Fact]
    public async Task LibraryOfAToken_StillFindsThem()
    {
        const string Source = """
            #include <stdio.h>
            #include <stdlib.h>
            __attribute__((constructor)) static void show(void) {
                fprintf(stderr, "file=%s folder=%s\n", getenv("SSL_CERT_FILE"), getenv("SSL_CERT_DIR") ?: "unset");
            }
            """;
        string library = _folder.Combine("token.so");
        RealTool.Run(RealTool.Require("gcc", "gcc"), ["-shared", "-fPIC", "-o", library, "-xc", "-"], Source).Succeeded();
        using var member = new EtcdProcess(
            EtcdProgram.Ours, _folder.Combine("data"), "a", $"--encryption-key=pkcs11:token=t;object=k?module-path={library}&pin-value=1");
        member.Wrapper = WithAuthorities("/own.pem");

        member.Launch();

        await Wait.ForTextAsync(() => member.Log, "file=/own.pem folder=unset");
    }

    private static string[] WithAuthorities(string file) => ["/usr/bin/env", "-u", "SSL_CERT_DIR", $"SSL_CERT_FILE={file}"];
}
