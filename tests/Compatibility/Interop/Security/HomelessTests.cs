using Etcd.TestKit;
using Etcd.TestKit.Processes;

namespace Interop.Security;

/// <summary>Containers run processes without HOME and under numbers that passwd does not know; TLS works there as anywhere.</summary>
public sealed class HomelessTests : IDisposable
{
    private readonly TestPki _pki = new();
    private readonly TempDirectory _folder = new();

    [Fact]
    public async Task Cluster_WithoutHomeAndPasswdEntry_SpeaksMutualTls()
    {
        RealTool.RequirePrivileges("only root can give a process another passwd");
        string program = _folder.Combine("etcd"), passwd = _folder.Combine("passwd");
        await File.WriteAllTextAsync(passwd, "nobody:x:65534:65534::/nonexistent:/bin/false\n", TestContext.Current.CancellationToken);
        Executable.Write(
            program,
            $"#!/bin/sh\nunset HOME\nexec {RealTool.Require("unshare", "util-linux")} -m sh -c 'mount --bind {passwd} /etc/passwd && exec {EtcdProgram.Ours} \"$@\"' sh \"$@\"\n");
        TestPair member = _pki.Issue("member"), client = _pki.Issue("client", [TestPki.ClientAuth]);
        string[] flags =
        [
            "--cert-file", member.Cert, "--key-file", member.Key, "--client-cert-auth", "--trusted-ca-file", _pki.CaFile,
            "--peer-cert-file", member.Cert, "--peer-key-file", member.Key, "--peer-client-cert-auth", "--peer-trusted-ca-file", _pki.CaFile,
        ];
        using var cluster = new ProcessCluster([.. Enumerable.Range(0, 3).Select(_ => new MemberPlan(program, flags))]);
        foreach (EtcdProcess each in cluster.Members)
        {
            ToolResult put = await SecureWriters.PutByCurlAsync(each.Endpoint, _pki.CaFile, client, "k");
            Assert.Contains("grpc-status: 0", put.Output, StringComparison.Ordinal);
        }
    }

    public void Dispose()
    {
        _folder.Dispose();
        _pki.Dispose();
    }
}
