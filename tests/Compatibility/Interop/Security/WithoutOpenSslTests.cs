using Etcd.TestKit;
using Etcd.TestKit.Processes;

namespace Interop.Security;

/// <summary>Small images have no OpenSSL: a member without TLS needs none, and one with TLS says what is missing.</summary>
public sealed class WithoutOpenSslTests : IDisposable
{
    private readonly TempDirectory _folder = new();
    private readonly TestPki _pki = new();
    private readonly string _program;

    public WithoutOpenSslTests()
    {
        RealTool.RequirePrivileges("only root can hide a library from a process");
        _program = _folder.Combine("etcd");
        File.WriteAllText(_folder.Combine("empty"), "");
        // In a file system view of its own, every OpenSSL that the loader knows is an empty file.
        string hide = $"for file in $(ldconfig -p | sed -n 's/.*=> //p' | grep -E 'lib(ssl|crypto)\\.so' | xargs readlink -f | sort -u); do mount --bind {_folder.Combine("empty")} $file; done";
        Executable.Write(_program, $"#!/bin/sh\nexec {RealTool.Require("unshare", "util-linux")} -m sh -c \"{hide.Replace("$", "\\$", StringComparison.Ordinal)}; exec {EtcdProgram.Ours} \\\"\\$@\\\"\" sh \"$@\"\n");
    }

    [Fact]
    public void Cluster_WithoutTls_WritesAddsUsersAndTakesSnapshots()
    {
        using var cluster = new ProcessCluster([_program, _program, _program]);
        // On a busy machine an election or a password's hash may take longer than etcdctl waits.
        string[] patience = ["--command-timeout=50s"];
        cluster.Ctl.Run([.. patience, "put", "k", "v"]);
        string file = _folder.Combine("snapshot.db");
        cluster.Members[0].Ctl.Run([.. patience, "snapshot", "save", file]);
        Assert.Contains("\"totalKey\"", cluster.Ctl.Run("snapshot", "status", file, "-w", "json"), StringComparison.Ordinal);
        foreach (string line in (string[])["user add root:secret", "user grant-role root root", "auth enable"])
            cluster.Ctl.Run([.. patience, .. line.Split(' ')]);
        Assert.Equal("k\nv\n", cluster.Ctl.As("root:secret").Run([.. patience, "get", "k"]));
    }

    [Fact]
    public void Start_WithTls_NamesTheMissingLibrary()
    {
        TestPair pair = _pki.Issue();
        foreach (string[] flags in (string[][])[["--cert-file", pair.Cert, "--key-file", pair.Key], ["--auto-tls"]])
        {
            using var server = new EtcdProcess(_program, _folder.Combine(Guid.NewGuid().ToString("N")), "default", flags);
            Assert.NotEqual(0, server.RunToEnd());
            Assert.Contains("OpenSSL (libssl) is missing on this machine", server.Log, StringComparison.Ordinal);
            Assert.Contains("apt-get install libssl3", server.Log, StringComparison.Ordinal);
        }
    }

    public void Dispose()
    {
        _pki.Dispose();
        _folder.Dispose();
    }
}
