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
            "restore", "recover", "archive", "audit", "decrypt");
        Assert.Equal(page, GeneratedPage.Read("commands/etcdutl.md", page));
    }
}
