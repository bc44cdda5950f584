namespace Etcd.Foundation.Tests;

[OnlyOn(OsKind.Unix, "single quotes")]
public sealed class ShellLineTests
{
    private static readonly string[] s_words = ["a b", "-c"];

    [Fact]
    public void Of_Holes_AreWords() =>
        Assert.Equal("x 'a b' 'a b' -c '' ff", ShellLine.Of($"x {s_words[0]} {s_words} {string.Empty} {byte.MaxValue:x}"));

    [Fact]
    public void Of_ReadyCommand_StaysAsItIs() => Assert.Equal("sudo a b", ShellLine.Of($"sudo {s_words[0]:ready}"));

    [Fact]
    public void Of_PathWithADash_IsNotAFlag() => Assert.Equal("rm 'a b' ./-c", ShellLine.Of($"rm {s_words:path}"));

    [Theory]
    [InlineData("ann", "add ann", "ann --as='a b'")]
    [InlineData("-ann", "add -- -ann", "--as='a b' -- -ann")]
    public void Operand_WithADash_FollowsTheFlags(string name, string alone, string withFlags)
    {
        Assert.Equal(alone, ShellLine.Of($"add {name:operand}"));
        Assert.Equal(withFlags, ShellLine.Operand(name, $"--as={s_words[0]}"));
    }
}
