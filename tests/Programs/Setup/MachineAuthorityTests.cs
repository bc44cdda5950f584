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
        // A program that opens this file waits for ever.
        string pipe = _folder.Combine("pipe");
        RealTool.Run("mkfifo", [pipe]).Succeeded();
        using EtcdProcess member = NewMember(
            pipe, "--peer-cert-file", pair.Cert, "--peer-key-file", pair.Key, "--peer-trusted-ca-file", pki.CaFile);

        member.Start();

        Assert.Equal("OK\n", member.Ctl.Run("put", "k", "v"));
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
        using EtcdProcess member = NewMember("/own.pem", $"--encryption-key=pkcs11:token=t;object=k?module-path={library}&pin-value=1234");

        member.Launch();

        await Wait.ForTextAsync(() => member.Log, "file=/own.pem folder=unset");
    }

    private EtcdProcess NewMember(string authorities, params string[] flags) => new(EtcdProgram.Ours, _folder.Combine("data"), "a", flags)
    {
        Wrapper = ["/usr/bin/env", "-u", "SSL_CERT_DIR", $"SSL_CERT_FILE={authorities}"],
    };
}
