using Etcd.TestKit;
using static Setup.Machines;

namespace Setup;

/// <summary>A new member shows no token, and stores nothing in plain text that its cluster encrypts.</summary>
public sealed class NewMemberSecretTests
{
    /// <summary>Runs its arguments at a terminal, pastes the file <c>pasted</c> at the prompt, and prints the screen.</summary>
    private const string AtTerminal = """
        import os, pty, sys
        child, terminal = pty.fork()
        if child == 0:
            os.execvp(sys.argv[1], sys.argv[1:])
        shown, has_pasted = b"", False
        try:
            while part := os.read(terminal, 4096):
                shown += part
                if not has_pasted and b"Paste" in shown:
                    has_pasted = os.write(terminal, open("pasted", "rb").read())
        except OSError:
            pass
        sys.stdout.buffer.write(shown)
        sys.exit(os.waitstatus_to_exitcode(os.waitpid(child, 0)[1]))
        """;

    [Fact]
    public async Task PrintedJoin_HasNoToken_AndReadsOneWithoutEcho()
    {
        RealTool.Require("python3", "python3");
        using var site = new Machines();
        await File.WriteAllTextAsync(site.PathOf("terminal.py"), AtTerminal, TestContext.Current.CancellationToken);
        await site.InitAsync("a", 1, "");
        string[] lines = (await site.RunAsync(As("a", "member invite b"))).Split('\n', StringSplitOptions.RemoveEmptyEntries);
        string token = lines[^1].Trim(), command = lines.Single(static line => line.StartsWith("  etcd join", StringComparison.Ordinal));
        Assert.DoesNotContain("etcd1-", command, StringComparison.Ordinal);
        command = $"python3 terminal.py {command.Replace("ADDRESS", "$NET.2", StringComparison.Ordinal)} --dir b";

        await site.RunAsync($"printf 'etcd1-\\003' >pasted; ! {command}", "interrupted");
        // A mail program has wrapped the line.
        string shown = await site.RunAsync($"echo {token} | fold -w 70 >pasted; {command}", "Added b");

        Assert.DoesNotContain(token[10..30], shown, StringComparison.Ordinal);
        Assert.DoesNotContain(token[80..100], shown, StringComparison.Ordinal);
    }

    [Fact]
    public async Task MemberWithoutTheKey_DoesNotJoinAnEncryptedCluster()
    {
        const string B = "etcd --name b --data-dir b --listen-client-urls http://$NET.2:2379 --advertise-client-urls http://$NET.2:2379 "
            + "--listen-peer-urls http://$NET.2:2380 --initial-advertise-peer-urls http://$NET.2:2380 "
            + "--initial-cluster a=http://$NET.1:2380,b=http://$NET.2:2380 --initial-cluster-state existing";
        using var site = new Machines();
        await site.StartAsync(
            "a", "etcd --name a --data-dir a $KEY --listen-client-urls http://$NET.1:2379 --advertise-client-urls http://$NET.1:2379 "
                + "--listen-peer-urls http://$NET.1:2380 --initial-advertise-peer-urls http://$NET.1:2380");
        await site.RunAsync("export ETCDCTL_ENDPOINTS=$NET.1:2379; etcdctl put k marker-4711 "
            + "&& etcdctl member add b --learner --peer-urls http://$NET.2:2380");

        await site.FailAsync($"timeout 60 {B}", "would store it in plain text", "--encryption-key");
        await site.StartAsync("b", $"{B} $KEY");

        await site.RunAsync("! grep -r marker-4711 b");
    }

    [Fact]
    public async Task FounderWithoutTheKey_DoesNotStartBesideOneThatHasIt()
    {
        static string Founder(string name, int host) => $"etcd --name {name} --data-dir {name} "
            + $"--listen-client-urls http://$NET.{host}:2379 --advertise-client-urls http://$NET.{host}:2379 "
            + $"--listen-peer-urls http://$NET.{host}:2380 --initial-advertise-peer-urls http://$NET.{host}:2380 "
            + "--initial-cluster a=http://$NET.1:2380,b=http://$NET.2:2380";
        using var site = new Machines();
        site.StartProgram("a", $"{Founder("a", 1)} $KEY");
        await site.UntilAsync("curl -s -m 5 $NET.1:2380/members", "peerURLs");

        await site.FailAsync($"timeout 60 {Founder("b", 2)}", "would store it in plain text", "--encryption-key");
        await site.StartAsync("b", $"{Founder("b", 2)} $KEY");
    }
}
