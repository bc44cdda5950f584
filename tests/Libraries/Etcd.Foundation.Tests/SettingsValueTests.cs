namespace Etcd.Foundation.Tests;

public sealed class SettingsValueTests
{
    [Fact]
    public void ForUnit_QuotesSpecifiersAndLineBreaks_AreEscaped() =>
        Assert.Equal("""
            "a\"\\%%h\n\x1b$x"
            """, SettingsValue.ForUnit("a\"\\%h\n\e$x"));

    [Theory]
    [InlineData("/a\nUser=root")]
    [InlineData("/a\\")]
    public void ForUnitLine_ValueThatLeavesItsLine_IsRejected(string path) =>
        Assert.Throws<ArgumentException>(() => SettingsValue.ForUnitLine(path));

    [Theory]
    [InlineData("--ca-dir=/etc/etcd/ca", "--ca-dir=/etc/etcd/ca")]
    [InlineData("--ca-dir=/a #b", "'--ca-dir=/a #b'")]
    [InlineData("--ca-dir=/a:", "'--ca-dir=/a:'")]
    [InlineData("true", "'true'")]
    public void ForYamlItem_OnlyAPlainFlagOrPath_HasNoQuotes(string value, string yaml) =>
        Assert.Equal(yaml, SettingsValue.ForYamlItem(value));
}
