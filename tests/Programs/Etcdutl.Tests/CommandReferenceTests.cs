using Etcd.TestKit;
using Etcdutl.Commands;

namespace Etcdutl.Tests;

public sealed class CommandReferenceTests
{
    [Fact]
    public void Page_EqualsTheHelpTexts()
    {
        string page = CommandReference.Print(
            RootCommand.Create(),
            "The commands that Go's etcdutl does not have, with their `--help`. `etcdutl --help` lists the others.",
            "restore", "recover", "archive", "audit", "decrypt", "du");
        Assert.Equal(page, GeneratedPage.Read("reference/commands/etcdutl.md", page));
    }

    /// <summary>A new command gets <c>IsOwn</c>, unless it reproduces a command of a Go tool.</summary>
    [Fact]
    public void Commands_WithoutIsOwn_AreThoseOfGosTools() => Assert.Equal(
        """
        backup bbolt(buckets check compact dump get info inspect keys page page-item pages stats surgery(clear-page clear-page-elements
        copy-page freelist(abandon rebuild) meta(update validate) revert-meta-page)) check(v2store) completion defrag dump(db log
        scan-keys) hash hashkv help iterate-bucket list-bucket migrate snapshot(restore status) version
        """.ReplaceLineEndings(" "),
        CommandReference.ListInherited(RootCommand.Create()));
}
