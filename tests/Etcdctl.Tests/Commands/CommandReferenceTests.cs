using Etcd.TestKit;
using Etcdctl.Commands;
using Etcdutl.Tests;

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
            "doctor", "top", "member invite", "member replace", "member ok-to-stop", "client", "archive", "encryption", "pki");
        Assert.Equal(page, GeneratedPage.Read("commands/etcdctl.md", page));
    }
}
