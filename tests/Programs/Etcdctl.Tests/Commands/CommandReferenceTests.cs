using Etcd.TestKit;
using Etcdctl.Commands;

namespace Etcdctl.Tests.Commands;

public sealed class CommandReferenceTests
{
    [Fact]
    public void Page_EqualsTheHelpTexts()
    {
        string page = CommandReference.Print(
            RootCommand.Create(),
            "The commands that Go's etcdctl does not have, as `--help` describes them. `etcdctl --help` lists the others, and\n"
                + "`etcdctl options` the flags for endpoints, TLS and login.",
            "doctor", "top", "du", "history", "console", "member invite", "member replace", "member ok-to-stop", "invitation", "client",
            "archive", "encryption", "pki");
        Assert.Equal(page, GeneratedPage.Read("reference/commands/etcdctl.md", page));
    }

    /// <summary>A new command gets <c>IsOwn</c>, unless it reproduces a command of a Go tool.</summary>
    [Fact]
    public void Commands_WithoutIsOwn_AreThoseOfGosTools() => Assert.Equal(
        """
        alarm(disarm list) auth(disable enable status) check(datascale perf) compaction completion defrag del downgrade(cancel enable
        validate) elect endpoint(hashkv health status) get help lease(grant keep-alive list revoke timetolive) lock make-mirror
        member(add list promote remove update) move-leader options put role(add delete get grant-permission list revoke-permission)
        snapshot(save) txn user(add delete get grant-role list passwd revoke-role) version watch
        """.ReplaceLineEndings(" "),
        CommandReference.ListInherited(RootCommand.Create()));
}
