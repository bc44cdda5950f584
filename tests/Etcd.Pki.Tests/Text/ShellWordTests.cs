using Etcd.Pki.Text;

namespace Etcd.Pki.Tests.Text;

public sealed class ShellWordTests
{
    [Theory, OnlyOn(OsKind.Unix, "single quotes")]
    [InlineData("/etc/etcd/ssl/ca.pem", "/etc/etcd/ssl/ca.pem")]
    [InlineData("127.0.0.1,::1,a.example", "127.0.0.1,::1,a.example")]
    [InlineData("a b", "'a b'")]
    [InlineData("*.example", "'*.example'")]
    [InlineData("it's", @"'it'\''s'")]
    [InlineData("", "''")]
    [InlineData("$(rm x)", "'$(rm x)'")]
    public void Quote_Word_ShellReadsItBack(string word, string quoted) => Assert.Equal(quoted, ShellWord.Quote(word));
}
