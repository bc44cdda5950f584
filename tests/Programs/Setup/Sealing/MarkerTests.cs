using System.Text;
using Etcd.TestKit;
using static Setup.Machines;

namespace Setup.Sealing;

/// <summary>Follows one secret of each kind through the life of a cluster, and then looks for it wherever it could have been left.</summary>
/// <remarks>The test keeps its own copies in memory, in <c>$M</c>, and gives them to the programs only on standard input.</remarks>
public sealed class MarkerTests
{
    private const string Root = "managed";

    /// <summary>The files in <c>$M</c> that have one secret each.</summary>
    private static readonly string[] s_markers =
        ["early-password", "password", "login-token", "invitation", "ca-key", "root-key", "encryption-key", "key-name", "value"];

    [Fact]
    public async Task NoSecret_IsOnADisk_InTheArchive_InALog_OnATerminal_OrInTheProcessList()
    {
        using var site = new Machines();
        string memory = site.Variables["M"] = site.Variables["RUNTIME_DIRECTORY"];
        site.Variables["KEY"] = $"--encryption-key=file:{memory}/encryption-key";
        await site.RunAsync("rm key; for name in early-password password encryption-key key-name value; do openssl rand -hex 32 >$M/$name; done");
        site.StartProgram("processes", """sh -c 'while sleep 0.1; do grep -ah ^etcd /proc/[0-9]*/cmdline; done'""");

        await MoveFromGoAsync(site);
        await AdoptAndSealAsync(site);
        await UseAsync(site);
        await RemoveClientAsync(site);
        await JoinAndCrashAsync(site);
        await site.UntilAsync(As(Root, "archive status"), "status   healthy");
        await site.RunAsync(As(Root, "snapshot save snapshot.db"));
        await site.UntilAsync("rm -rf drill; etcd init --name drill --address $NET.9 --dir drill --from $URL --copy $KEY", "Start it");
        await site.StartAsync("drill");
        await site.RunAsync($"{As("drill", "get --prefix ''")} | grep -qFf $M/value");
        foreach (string name in (string[])["drill", "b", "a", "processes"])
            site.Kill(name);

        Assert.Contains("--config-file", site.Read("processes.log"), StringComparison.Ordinal);
        Assert.Contains("\"verb\":\"txn\"", site.Read("audit.log"), StringComparison.Ordinal);
        Assert.Empty(Find(site.Folder.Path, memory));
        // The search itself finds what is there.
        await site.RunAsync("cp $M/value left");
        Assert.Equal(["value in left"], Find(site.Folder.Path, memory));
    }

    /// <summary>Go's 3.4 logs passwords in clear text, so the cluster's version makes this server expect them.</summary>
    private static async Task MoveFromGoAsync(Machines site)
    {
        await site.RunAsync("etcdctl pki up --members a=$NET.1 --out . --in-place");
        await site.StartAsync("a", $"{RealTool.Require("etcd", "etcd-server")} --config-file a/etcd.yaml");
        await site.RestartAsync("a");
        await site.RunAsync("""
            etcdctl --endpoints https://$NET.1:2379 --cacert client/ca.pem --cert client/client.pem --key client/client-key.pem \
              user add early --interactive=false <$M/early-password
            """);
        await site.RunAsync("! grep -rqaFf $M/early-password .");
    }

    private static async Task AdoptAndSealAsync(Machines site)
    {
        await site.RunAsync("""
            printf '%s\n' "encryption-key: file:$M/encryption-key" "audit-log-path: $PWD/audit.log" "log-level: debug" >>a/etcd.yaml
            sed -n 2p ca/ca-key.pem >$M/ca-key
            """);
        await site.RunAsync($"etcd adopt --config-file a/etcd.yaml --yes --ca-key ca --dir {Root} --seal-keys");
        // The command names these files of the operator's, which stay plain.
        await site.RunAsync("rm -r ca client && find a -name '*-key.pem' -delete");
        await site.RestartAsync("a");
        await site.UntilAsync(As(Root, "encryption status --wait") + " && echo all done", "all done");
        await site.RunAsync($"""echo "archive-url: $URL" >>a/etcd.yaml; sed -n 2p {Root}/client/client-key.pem >$M/root-key""");
        await site.RestartAsync("a");
    }

    private static async Task UseAsync(Machines site)
    {
        await site.RunAsync($"""printf '\nput %s %s\n\n\n' $(cat $M/key-name $M/value) | {As(Root, "txn")}""", "SUCCESS");
        await site.RunAsync($"{As(Root, "user add ann --interactive=false")} <$M/password");
        await site.RunAsync($"{As(Root, "user add root --no-password")}; {As(Root, "user grant-role root root")} && {As(Root, "auth enable")}");
        await site.RunAsync($$"""
            . ./{{Root}}/etcdctl.env
            printf '{"name":"ann","password":"%s"}' $(cat $M/password) |
              curl -fsS --cacert $ETCDCTL_CACERT --cert $ETCDCTL_CERT --key $ETCDCTL_KEY -d @- https://$NET.1:2379/v3/auth/authenticate |
              sed 's/.*"token":"\([^.]*\).*/\1/' >$M/login-token
            """);
    }

    /// <summary>A client's name is on the terminal of whoever adds it, so only the server's files are searched for it.</summary>
    private static async Task RemoveClientAsync(Machines site)
    {
        await site.RunAsync(As(Root, "client add payroll-4711 --prefix /p/ --out $M/app"));
        // A watch would end with its user, perhaps before the server closes its connection.
        site.StartProgram("idle", """
            sh -c '. $M/app/etcdctl.env && exec openssl s_client -quiet -connect $0:2379 -cert $ETCDCTL_CERT -key $ETCDCTL_KEY' $NET.1
            """);
        await site.UntilAsync(As(Root, "client list -w json"), "\"connected\":true");
        await site.RunAsync(As(Root, "client remove payroll-4711"));
        await site.UntilAsync("cat a.log", "closed connections");
        await site.FailAsync("(. $M/app/etcdctl.env && etcdctl get /p/k)");
        await site.UntilAsync("cat a.log", "tls-callers");
        site.Kill("idle");
        await site.RunAsync($"! grep -r payroll-4711 a.log audit.log a {Root} 2>&1");
    }

    private static async Task JoinAndCrashAsync(Machines site)
    {
        await site.RunAsync($"{As(Root, "member invite b")} | grep -o 'etcd1-.*' >$M/invitation");
        await site.RunAsync("etcd join --name b --address $NET.2 --dir b $KEY <$M/invitation", "Start it");
        await site.StartAsync("b", """sh -c 'ulimit -c $(ulimit -H -c); echo $$ >b.pid; exec etcd --config-file b/etcd.yaml'""");
        await site.UntilAsync($"echo voters=$( {As(Root, "member list")} | grep -c 'false$')", "voters=2");
        // This signal dumps a core as the watchdog's SIGABRT does, which only machine code obeys.
        await site.RunAsync("kill -SYS $(cat b.pid)");
        await site.UntilAsync("grep -qs 'State:.[^Z]' /proc/$(cat b.pid)/status || echo gone", "gone");
        site.Kill("b");
        await site.StartAsync("b");
    }

    /// <summary>Searches every file, which includes the output of all commands. A link to a file in memory is not followed.</summary>
    private static string[] Find(string folder, string memory)
    {
        var files = new EnumerationOptions { RecurseSubdirectories = true, AttributesToSkip = FileAttributes.ReparsePoint };
        var secrets = s_markers.ToDictionary(static name => name, name => File.ReadAllText(Path.Combine(memory, name)).Trim());
        Assert.All(secrets.Values, static secret => Assert.InRange(secret.Length, 16, 1000));
        return
        [
            .. from path in Directory.EnumerateFiles(folder, "*", files)
               where new FileInfo(path).Length > 0 // A pipe has no length.
               let content = File.ReadAllBytes(path)
               from secret in secrets
               where content.AsSpan().IndexOf(Encoding.ASCII.GetBytes(secret.Value)) >= 0
               select $"{secret.Key} in {Path.GetRelativePath(folder, path)}",
        ];
    }
}
