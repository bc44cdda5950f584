namespace Etcd.Cli.Tests;

/// <summary>The ways to write flags that the programs of the house take, each as the Go library that it follows reads them.</summary>
public sealed class FlagSyntaxTests
{
    [Theory]
    [InlineData("-name x rest -size 3", "x", 0, "rest -size 3")]
    [InlineData("--name=x -size=0x10", "x", 16, "")]
    [InlineData("-name x -- -size 3", "x", 0, "-size 3")]
    [InlineData("-n x -on=F", "x", 0, "")]
    [InlineData("- -name x", "", 0, "- -name x")]
    public void GoFlag_FirstArgument_EndsTheFlags(string line, string name, long size, string rest) => Check(FlagSyntax.GoFlag, line, name, size, rest);

    [Theory]
    [InlineData("temperature -5 --size 3", "", 3, "temperature -5")]
    [InlineData("set -name x key -- -size 3", "x", 0, "set key -size 3")]
    public void GoFlagAnywhere_UnknownFlagAfterAnArgument_IsAnArgument(string line, string name, long size, string rest) => Check(FlagSyntax.GoFlagAnywhere, line, name, size, rest);

    [Theory]
    [InlineData("a --name x -n y b", "y", 0, "a b")]
    [InlineData("-ony --size=3 -- --name z", "y", 3, "--name z")]
    public void Pflag_FlagsAndArguments_MayBeMixed(string line, string name, long size, string rest) => Check(FlagSyntax.Pflag, line, name, size, rest);

    [Theory]
    [InlineData(FlagSyntax.GoFlag, "-nmae x", "flag provided but not defined: -nmae (did you mean --name?)")]
    [InlineData(FlagSyntax.GoFlag, "--name", "flag needs an argument: -name")]
    [InlineData(FlagSyntax.GoFlag, "--size many", "invalid value \"many\" for flag -size: parse error")]
    [InlineData(FlagSyntax.GoFlag, "--size 99999999999999999999", "invalid value \"99999999999999999999\" for flag -size: value out of range")]
    [InlineData(FlagSyntax.GoFlag, "--on=maybe", "invalid boolean value \"maybe\" for -on: parse error")]
    [InlineData(FlagSyntax.GoFlag, "---name", "bad flag syntax: ---name")]
    [InlineData(FlagSyntax.Pflag, "--nmae x", "unknown flag: --nmae")]
    [InlineData(FlagSyntax.Pflag, "--size many", "invalid argument \"many\" for \"--size\" flag: strconv.ParseInt: parsing \"many\": invalid syntax")]
    [InlineData(FlagSyntax.Pflag, "-x", "unknown shorthand flag: 'x' in -x")]
    public void Parse_WhatGoRefuses_IsRefusedInItsWords(FlagSyntax syntax, string line, string text) =>
        Assert.Equal(text, Assert.Throws<UsageException>(() => NewFlags(syntax).Parse(line.Split(' '))).Message);

    [Theory]
    [InlineData(FlagSyntax.GoFlag, "-help")]
    [InlineData(FlagSyntax.GoFlag, "-h")]
    [InlineData(FlagSyntax.Pflag, "--help")]
    [InlineData(FlagSyntax.GoFlagAnywhere, "set --help")]
    public void Parse_Help_IsAskedFor(FlagSyntax syntax, string line) => Assert.Throws<HelpRequestedException>(() => NewFlags(syntax).Parse(line.Split(' ')));

    [Fact]
    public void Taker_Refusal_DoesNotShowASecret()
    {
        var flags = new FlagSet(FlagSyntax.GoFlag);
        Flag password = Flag.Text("password", "", "");
        password.IsSecret = true;
        password.Taker = static _ => "too short";
        flags.Add(password);
        Assert.Equal("invalid value \"…\" for flag -password: too short", Assert.Throws<UsageException>(() => flags.Parse(["--password=abc"])).Message);
    }

    private static void Check(FlagSyntax syntax, string line, string name, long size, string rest)
    {
        FlagSet flags = NewFlags(syntax);
        flags.Parse(line.Split(' '));
        Assert.Equal((name, size, rest), (flags.Text("name"), flags.Number("size"), string.Join(' ', flags.Arguments)));
    }

    private static FlagSet NewFlags(FlagSyntax syntax)
    {
        var flags = new FlagSet(syntax) { Suggest = static name => NameSuggestion.For(name, ["name", "size", "on"], "--") };
        flags.Add(Flag.Text("name", "", "", 'n'), Flag.Number("size", 0, ""), Flag.Bool("on", value: false, "", 'o'));
        return flags;
    }
}
