using Etcd.TestKit;

namespace Etcd.Foundation.Tests;

public sealed class PosixShellTests
{
    public static TheoryData<string, string> WindowsWords => new()
    {
        { "plain", "plain" },
        { "", "\"\"" },
        { "it's", "\"it's\"" },
        { @"C:\my data\db", "\"C:\\my data\\db\"" },
        { @"C:\data\", "\"C:\\data\\\\\"" },
        { "$(rm x)", "'$(rm x)'" },
        { "a\"b", "'a\"b'" },
    };

    [Theory]
    [InlineData("/etc/etcd/ssl/ca.pem", "/etc/etcd/ssl/ca.pem")]
    [InlineData("127.0.0.1,::1,a.example", "127.0.0.1,::1,a.example")]
    [InlineData("a b", "'a b'")]
    [InlineData("*.example", "'*.example'")]
    [InlineData("it's", @"'it'\''s'")]
    [InlineData("", "''")]
    [InlineData("$(rm x)", "'$(rm x)'")]
    public void Quote_Word_ShellReadsItBack(string word, string quoted) =>
        Assert.Equal(quoted, PosixShell.Quote(word, isForWindows: false));

    [Theory]
    [InlineData("a\nb", @"$'a\012b'")]
    [InlineData("\e[8m'; id #\\\n", @"$'\033[8m\047; id #\134\012'")]
    [InlineData("\u202eä1", @"""$(printf -- '\342\200\256ä1')""")]
    public void Quote_InvisibleCharacters_StayOnOneLine(string word, string quoted) =>
        Assert.Equal(quoted, PosixShell.Quote(word, isForWindows: false));

    [Fact]
    public void Quote_AByteThatIsNotUtf8_IsWrittenInOctal() =>
        Assert.Equal("\"$(printf -- 'id\\377\ud83d\udca5')\"", PosixShell.Quote("id\udcff\ud83d\udca5", isForWindows: false));

    [Theory, SystemTest]
    [InlineData("/a\tb")]
    [InlineData("-\u200c1 %s $(id) `id` '\"\\n")]
    [InlineData("%/100% it's%")]
    public void Word_InAShellAndInACrontab_MeansTheSameToSh(string word)
    {
        string cron = ShellLine.ForCron(word);

        Assert.DoesNotMatch(@"(?<!\\)%", cron);
        Assert.All(
            (string[])[PosixShell.Quote(word), cron, cron.Replace(@"\%", "%", StringComparison.Ordinal)],
            quoted => Assert.Equal(word, RealTool.Run("/bin/sh", ["-c", $"printf %s {quoted}"]).Succeeded().Output));
    }

    [Theory, MemberData(nameof(WindowsWords))]
    public void Quote_ForWindows_PrefersDoubleQuotes(string word, string quoted) =>
        Assert.Equal(quoted, PosixShell.Quote(word, isForWindows: true));

    /// <summary>Some commands and scripts that Windows prints are for Linux machines.</summary>
    [Theory, MemberData(nameof(WindowsWords)), SystemTest]
    public void Quote_ForWindows_MeansTheSameToAPosixShell(string word, string quoted) =>
        Assert.Equal(word, RealTool.Run("/bin/sh", ["-c", $"printf %s {quoted}"]).Succeeded().Output);
}
