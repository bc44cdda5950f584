using System.Text;
using Etcd.Client;
using Etcd.Enrollment.Joining;
using Etcd.Pki.Managed;
using Etcd.Protocol.Auth;
using Etcd.Server.Boot;
using Etcd.TestKit;

namespace Etcd.Hosting.Tests.Joining;

/// <summary>What a script needs of <c>etcd init</c> and <c>etcd join</c> (docs/deploy/ansible.md#write-your-own-script).</summary>
public sealed class ScriptedSetupTests
{
    private const string Lifetime = "--certificate-lifetime=48h";

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task InitIfNeeded_IsUnchangedOnlyForTheSameWholeMember()
    {
        await using var cluster = new ManagedCluster();
        Assert.True(await InitAsync(Lifetime));
        (string, DateTime)[] files = ListFiles();
        Assert.False(await InitAsync(Lifetime));
        await RejectedAsync(cluster.InitAsync("a"), "does not overwrite");
        await RejectedAsync(InitAsync("--from=file:///backup"), "cannot be used with --from");
        string[] others =
        [
            "--name=b", "--address=127.0.0.2", "--peer-port=1", "--client-port=1", "--other-names=lb", "--certificate-lifetime=49h",
            $"--data-dir={cluster.PathOf("x")}", $"--archive-url=file://{cluster.PathOf("x")}", "--encryption-key=file:x",
        ];
        foreach (string flag in others)
            await RejectedAsync(InitAsync(flag), "the flags differ");
        Assert.Equal(files, ListFiles());

        File.Delete(cluster.PathOf("a", "etcdctl.env"));
        await RejectedAsync(InitAsync(), "etcdctl.env is missing");
        WriteRecord(new(MemberStage.Preparing, 0, []) { Secret = "attempt" });
        await RejectedAsync(InitAsync(), "has begun to join");
        WriteRecord(new(MemberStage.Preparing, 0, []));
        Assert.True(await InitAsync());

        await cluster.StartAsync("a");
        Assert.False(await InitAsync());
        await cluster.WipeAsync("a");
        await RejectedAsync(InitAsync(), "has lost its data");
        File.WriteAllBytes(Path.Join(Directory.CreateDirectory(cluster.PathOf("a", "data/member/wal")).FullName, "0-0.wal"), []);
        await RejectedAsync(InitAsync(), "has lost its data");

        Task<bool> InitAsync(params string[] flags) => ChangesAsync(cluster, "init", "a", flags);
        void WriteRecord(MemberRecord record) => record.Write(cluster.PathOf("a", "ssl/member.state"), ManagedFiles.Real);
        (string, DateTime)[] ListFiles() => [.. Directory.GetFiles(cluster.PathOf("a"), "*", SearchOption.AllDirectories)
            .Order(StringComparer.Ordinal).Select(static path => (path, File.GetLastWriteTimeUtc(path)))];
    }

    [Fact]
    public async Task JoinIfNeeded_IsUnchangedOnlyIfTheClusterConfirmsTheMember()
    {
        await using ManagedCluster cluster = await ManagedCluster.StartNewAsync();
        await RejectedAsync(JoinAsync(), "needs a token");
        string token = await cluster.InviteAsync("b");
        Assert.True(await JoinAsync(token));
        Assert.False(await JoinAsync(token));
        await cluster.StartAsync("b");
        Assert.False(await JoinAsync());
        await cluster.StopAsync("b");
        Assert.False(await JoinAsync(token));

        var invitation = Invitation.Parse(token);
        foreach (Invitation foreign in new[] { invitation with { Pin = new byte[32] }, invitation with { ClusterId = 1 } })
            await RejectedAsync(JoinAsync(foreign.ToToken(new byte[32])), "another cluster");
        using EtcdClient root = cluster.RootOf("a");
        await root.Cluster.UpdateAsync(invitation.MemberId, [$"https://127.0.0.1:{Ports.Next()}"], Cancellation);
        await RejectedAsync(JoinAsync(), "the cluster has b at");
        await root.Cluster.RemoveAsync(invitation.MemberId, Cancellation);
        await RejectedAsync(JoinAsync(token), "does not confirm");

        Directory.Delete(cluster.PathOf("b", "data/member"), recursive: true);
        Assert.True(await JoinAsync(await cluster.InviteAsync("b")));

        Task<bool> JoinAsync(params string[] words) => ChangesAsync(cluster, "join", "b", words);
    }

    [Fact]
    public async Task Withdraw_EndsAllTokensOfThatName_AlsoAfterARestart()
    {
        await using ManagedCluster cluster = await ManagedCluster.StartNewAsync();
        using EtcdClient root = cluster.RootOf("a");
        await cluster.InviteAsync("expired", ttlMs: 1);
        var ancient = KeyRange.One(new InvitationEntry("ancient", 1, Expires: 1, ClusterId: 1).Line.Text);
        var ofOtherCluster = KeyRange.One(new InvitationEntry("restored", 2, Expires: 1L << 47, ClusterId: 1).Line.Text);
        foreach (KeyRange entry in new[] { ancient, ofOtherCluster })
            await root.Auth.RoleGrantPermissionAsync(IssuedList.RoleName, Permission.Types.Type.Read, entry, Cancellation);
        string[] tokens = [await cluster.InviteAsync("b"), await cluster.InviteAsync("b"), await cluster.InviteAsync("c")];
        Assert.DoesNotContain((await root.Auth.RoleGetAsync(IssuedList.RoleName, Cancellation)).Perm, line => line.Key == ancient.Key);
        await Wait.UntilAsync(async () => await ListAsync() == "bbc");

        Assert.Equal(2, (await root.Cluster.WithdrawInvitationsAsync("b", Cancellation)).Invitations.Count);
        Assert.Empty((await root.Cluster.WithdrawInvitationsAsync("b", Cancellation)).Invitations);
        await cluster.StopAsync("a");
        await cluster.StartAsync("a");

        Assert.Equal("c", await ListAsync());
        foreach (string token in tokens[..2])
            await RejectedAsync(cluster.JoinAsync("b", token), "was withdrawn");
        Assert.Single(await cluster.MembersAsync());
        await cluster.JoinAsync("c", tokens[2]);
        await cluster.JoinAsync("b", await cluster.InviteAsync("b"));
        Assert.Empty(await ListAsync());

        async Task<string> ListAsync() =>
            string.Concat((await root.Cluster.ListInvitationsAsync(Cancellation)).Invitations.Select(static each => each.Name));
    }

    [Fact]
    public async Task TokenFile_IsReadAsEditorsSaveIt_AndNoErrorShowsIt()
    {
        await using ManagedCluster cluster = await ManagedCluster.StartNewAsync();
        string token = await cluster.InviteAsync("b"), file = cluster.PathOf("token"), flag = $"--token-file={file}";
        await RejectedAsync(cluster.JoinAsync("b", flag), "cannot read the token");
        await RejectedAsync(cluster.JoinAsync("b", "--token-file=-"), "standard input is empty");
        await RejectedAsync(cluster.JoinAsync("b", $"--token-file={token}"), "looks like a token");
        await RejectedAsync(cluster.SetUpAsync("join", "b", "b", flag, token), "either a token or");
        await File.WriteAllTextAsync(file, $"{token}\n{token}\n", Cancellation);
        await RejectedAsync(cluster.JoinAsync("b", flag), "exactly one token");

        foreach (string text in new[] { token.Insert(70, "\r\n"), $"Run this.\n  etcd join --name etcd1-b --address etcd1-b {token}\n" })
        {
            await File.WriteAllTextAsync(file, text, Encoding.Unicode, Cancellation);
            Assert.Contains("Added b", await cluster.JoinAsync("b", flag), StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task Init_WithAPreparedWalDirectory_PutsTheLogThere()
    {
        await using var cluster = new ManagedCluster();
        await InitAsync("a", "a-wal");
        await RejectedAsync(InitAsync("b", "a-wal"), "holds the log of a member");
        await InitAsync("b", "b-wal", $"--from={cluster.PathOf("a", "data/member/snap/db")}", "--skip-hash-check", "--copy");

        async Task InitAsync(string name, string log, params string[] flags)
        {
            log = Directory.CreateDirectory(cluster.PathOf(log)).FullName;
            Directory.CreateDirectory(cluster.PathOf(name));
            await File.WriteAllTextAsync(cluster.PathOf(name, "etcd.yaml"), $"wal-dir: {log}\n", Cancellation);
            await cluster.InitAsync(name, flags);
            await cluster.StartAsync(name);
            await cluster.StopAsync(name);
            Assert.NotEmpty(Directory.GetFiles(log, "*.wal"));
            Assert.False(await ChangesAsync(cluster, "init", name, []));
        }
    }

    private static async Task<bool> ChangesAsync(ManagedCluster cluster, string command, string name, string[] words)
    {
        string output = await cluster.SetUpAsync(command, name, name, ["--if-needed", "-w", "json", .. words]);
        return (bool)System.Text.Json.Nodes.JsonNode.Parse(output.Split('\n').Single(static line => line.StartsWith('{')))!["changed"]!;
    }

    private static async Task RejectedAsync(Task command, string reason)
    {
        BootException rejection = await Assert.ThrowsAnyAsync<BootException>(() => command);
        Assert.Contains(reason, rejection.Message, StringComparison.Ordinal);
        Assert.DoesNotContain(Invitation.Prefix, rejection.Message + rejection.Fix, StringComparison.Ordinal);
    }
}
