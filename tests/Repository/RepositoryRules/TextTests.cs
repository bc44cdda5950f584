using System.Text.RegularExpressions;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace RepositoryRules;

/// <summary>A value gets into a printed command only through <c>ShellLine</c>, and into a settings file only through
/// <c>SettingsValue</c>.</summary>
public sealed partial class TextTests
{
    /// <summary>In the outline of a text, these stand for an unquoted value and for one that needs no more quoting.</summary>
    private const string Raw = "\u0001", Safe = "\u0002";

    private const string Programs = "etcdctl|etcdutl|cfssl|cfssljson|openssl|sudo|kubectl|helm|docker|systemctl|journalctl|systemd-creds"
        + "|chown|chmod|chgrp|mkdir|rm|mv|cp|ln|ls|df|ssh|scp|curl|shred|sed|grep|useradd|findmnt|lsof";

    private static readonly Lazy<(string File, SyntaxNode Root)[]> s_sources = new(static () =>
    [
        .. Repository.Sources("src").Concat(Repository.Sources("apps")).Select(static path =>
            (Repository.WithSlashes(Path.GetRelativePath(Repository.Root, path)), Parse(File.ReadAllText(path)))),
    ]);

    /// <summary>Each has the file, a part of the text, and the reason.</summary>
    private static readonly (string File, string Text, string Reason)[] s_excused =
    [
        ("apps/cfssl/CfsslProgram.cs", "cfssl {line}", "a line of the help"),
        ("apps/cfssl/CfsslProgram.cs", "cfssl {command.Name}", "a line of the help"),
        ("apps/cfssl/Fixes.cs", "usage: cfssl", "a line of the help"),
        ("apps/etcdctl/Commands/LocalConsole/PageRelay.cs", "etcdctl console passes", "a sentence"),
        ("apps/etcdctl/V2/Cli/V2Connections.cs", "cURL Command", "Go's output"),
        ("apps/etcdctl/V2/Cli/V2Connections.cs", " -d ", "Go's output"),
        ("apps/etcdctl/V2/Commands/MemberCommands.cs", "ETCD_NAME=", "Go's output"),
        ("apps/etcdctl/Commands/MemberCommands.cs", "={quote(", "Go's output, or SettingsValue as an argument"),
        ("apps/etcd/Commands/Check/TrialUnit.cs", "ExecStart=", "the unit's own words, and words from SettingsValue"),
        ("src/base/Etcd.Foundation/Remedies/SystemdService.cs", "ReadWritePaths={argument}", "advice; the caller has quoted the paths"),
        ("src/base/Etcd.Foundation/Remedies/SystemdService.cs", "+ ReadLog", "a constant"),
        ("src/base/Etcd.Foundation/Files/SystemdCredential.cs", "add LoadCredential=", "a sentence"),
        ("src/base/Etcd.Settings/CredentialVariables.cs", "no LoadCredentialEncrypted=", "a sentence"),
        ("apps/etcd/Commands/Service/PackagedService.cs", "add EnvironmentFile=", "a sentence"),
        ("src/base/Etcd.Pki/Cluster/MemberFiles.cs", "CRL_FILE={list}", "a value of the same file, with its quotes"),
    ];

    [Fact]
    public void Commands_WithAValue_AreBuiltByShellLine() => Assert.Empty(Find(CommandsWithoutBuilder));

    [Fact]
    public void Settings_WithAValue_AreEscapedBySettingsValue() => Assert.Empty(Find(SettingsWithoutWriter));

    [Fact]
    public void Quote_IsCalledOnlyByTheBuilder() => Assert.All(
        Find(static root => root.DescendantNodes().Where(static node =>
            node is MemberAccessExpressionSyntax or UsingDirectiveSyntax && OwnQuoting().IsMatch(node.ToString()))),
        static place => Assert.StartsWith("src/base/Etcd.Foundation/ShellLine.cs:", place, StringComparison.Ordinal));

    [Theory]
    [InlineData("""$"run: etcdctl user delete {name}" """, true)]
    [InlineData(""" "run: chmod 600 " + path""", true)]
    [InlineData("""$"{sudo}chown etcd " + $"'{path}'" """, true)]
    [InlineData("""$"{Etcdctl(options)} member add {name}" """, true)]
    [InlineData("""$"find {folder} -type f" """, true)]
    [InlineData("""$" --data-dir {path}" """, true)]
    [InlineData("""ShellLine.Of($"rm '{path}'")""", true)]
    [InlineData("""ShellLine.Of($"rm {path:raedy}")""", true)]
    [InlineData("""ShellLine.Of($"rm {path:path} " + $"{other}")""", false)]
    [InlineData("""$"run `etcdctl member remove {id:x}` for {name}" """, false)]
    [InlineData("""$"mkdir {path}: {reason}" """, false)]
    public void Rule_ForCommands_FindsWhatItShould(string expression, bool isFound) =>
        Assert.Equal(isFound, CommandsWithoutBuilder(Parse($"_ = {expression};")).Any());

    [Theory]
    [InlineData("""$"[Service]\nReadWritePaths=\"-{path}\"\n" """, true)]
    [InlineData("""$"ETCD_NAME={name}\n" """, true)]
    [InlineData("""$"data-dir: {path}\n" """, true)]
    [InlineData("""$"ReadWritePaths={SettingsValue.ForUnit(path)}\n" """, false)]
    public void Rule_ForSettings_FindsWhatItShould(string expression, bool isFound) =>
        Assert.Equal(isFound, SettingsWithoutWriter(Parse($"_ = {expression};")).Any());

    private static SyntaxNode Parse(string source) =>
        CSharpSyntaxTree.ParseText(source, new CSharpParseOptions(LanguageVersion.Preview)).GetRoot();

    private static string[] Find(Func<SyntaxNode, IEnumerable<SyntaxNode>> rule) =>
    [
        .. from source in s_sources.Value
           from node in rule(source.Root)
           let text = node.ToString()
           where !s_excused.Any(excuse => excuse.File == source.File && text.Contains(excuse.Text, StringComparison.Ordinal))
           select $"{source.File}:{node.GetLocation().GetLineSpan().StartLinePosition.Line + 1}: {text}",
    ];

    private static IEnumerable<SyntaxNode> CommandsWithoutBuilder(SyntaxNode root) => Texts(root).Where(static text => IsBuilt(text)
        ? HoleInQuotes().IsMatch(Outline(text)) || text.DescendantNodes().OfType<InterpolationFormatClauseSyntax>().Any(IsUnknown)
        : Outline(text) is var outline && ValueInCommand().IsMatch(outline) && !FailedCall().IsMatch(outline));

    private static IEnumerable<SyntaxNode> SettingsWithoutWriter(SyntaxNode root) =>
        Texts(root).Where(static text => !IsBuilt(text) && ValueInSetting().IsMatch(Outline(text)));

    private static bool IsUnknown(InterpolationFormatClauseSyntax format) =>
        format.FormatStringToken.Text is not ("path" or "operand" or "ready" or "x");

    /// <summary>Interpolated strings and sums, each with all its parts.</summary>
    private static IEnumerable<ExpressionSyntax> Texts(SyntaxNode root) => root.DescendantNodes().OfType<ExpressionSyntax>()
        .Where(static node => (node is InterpolatedStringExpressionSyntax || node.IsKind(SyntaxKind.AddExpression))
            && !node.Parent.IsKind(SyntaxKind.AddExpression));

    private static bool IsBuilt(ExpressionSyntax text) => text.Parent?.Parent?.Parent is InvocationExpressionSyntax call
        && call.Expression.ToString() is "ShellLine.Of" or "ShellLine.Operand";

    private static string Outline(ExpressionSyntax text) => text switch
    {
        BinaryExpressionSyntax sum when sum.IsKind(SyntaxKind.AddExpression) => Outline(sum.Left) + Outline(sum.Right),
        ParenthesizedExpressionSyntax inner => Outline(inner.Expression),
        LiteralExpressionSyntax literal => literal.Token.ValueText,
        InterpolatedStringExpressionSyntax parts => string.Concat(parts.Contents.Select(OutlinePart)),
        _ => IsSafe(text) ? Safe : Raw,
    };

    private static string OutlinePart(InterpolatedStringContentSyntax part) => part switch
    {
        InterpolatedStringTextSyntax literal => literal.TextToken.ValueText,
        InterpolationSyntax hole when StartOfCommand().IsMatch(hole.Expression.ToString()) => "etcdctl",
        InterpolationSyntax hole when hole.FormatClause?.FormatStringToken.Text == "x" || IsSafe(hole.Expression) => Safe,
        _ => Raw,
    };

    private static bool IsSafe(ExpressionSyntax value) => value switch
    {
        LiteralExpressionSyntax => true,
        ParenthesizedExpressionSyntax inner => IsSafe(inner.Expression),
        ConditionalExpressionSyntax choice => IsSafe(choice.WhenTrue) && IsSafe(choice.WhenFalse),
        InvocationExpressionSyntax call => call.Expression.ToString().Split('.') is ["ShellLine" or "SettingsValue", _],
        _ => false,
    };

    /// <summary>A command ends with its line, at a backtick or a parenthesis, or at the punctuation of a sentence. A text that starts with
    /// a blank and a flag, or with two flags, is a part of a command.</summary>
    [GeneratedRegex(
        @"((?<![\w/.$-])((" + Programs + @") |etcd (?=init|join|check|secret|adopt|rehearse|grpc-proxy|gateway|--)"
            + @"|(install|find|truncate|kill|tar|ss) (?=-)|^find (?!the ))"
            + @"((?![,.;:] |[`)\n]| # ).)*|^ --?[a-z-]+[ =]|^--[a-z-]+=(?=. --))" + Raw,
        RegexOptions.ExplicitCapture)]
    private static partial Regex ValueInCommand();

    /// <summary>A value that is named after a program is that program with its first flags.</summary>
    [GeneratedRegex(@"^(\w+\.)*([Ee]tcdctl|[Kk]ubectl)(\(|$)", RegexOptions.ExplicitCapture)]
    private static partial Regex StartOfCommand();

    /// <summary>Go's form of an error, such as <c>mkdir /data: permission denied</c>.</summary>
    [GeneratedRegex("^(mkdir|chown|systemd-creds)( " + Raw + ")+: ", RegexOptions.ExplicitCapture)]
    private static partial Regex FailedCall();

    [GeneratedRegex("[ =](?<quote>['\"])" + Raw + @"\k<quote>", RegexOptions.ExplicitCapture)]
    private static partial Regex HoleInQuotes();

    /// <summary>A setting of a unit, a variable at the start of a line, or a whole line of YAML whose key is a flag.</summary>
    [GeneratedRegex(
        @"(\b(Environment(File)?|\w+Paths|LoadCredential\w*|Exec[A-Z]\w+|Standard(Output|Error)|\w+Directory)=\S*"
            + @"|^(export )?ETCD\w*=\S*|^ *- --\S*|^ *[a-z]+(-[a-z]+)+: ['""]?(?=.['""]?\n))" + Raw,
        RegexOptions.ExplicitCapture | RegexOptions.Multiline)]
    private static partial Regex ValueInSetting();

    [GeneratedRegex(@"PosixShell\.Quote$|^using static .*PosixShell;", RegexOptions.ExplicitCapture)]
    private static partial Regex OwnQuoting();
}
