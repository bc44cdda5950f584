using System.Text.RegularExpressions;
using Etcd.TestKit;

namespace Packaging;

/// <summary>What <c>./dev package</c> leaves. packaging/try-packages.sh installs it on whole machines.</summary>
[Collection(nameof(SharedPackages))]
public sealed partial class PackageTests(Packages packages)
{
    [Fact]
    public void Checksums_AllPackages_Match() =>
        Assert.Contains(".deb: OK", RealTool.Run("/usr/bin/sha256sum", ["-c", "SHA256SUMS"], directory: packages.Output).Succeeded().Output, StringComparison.Ordinal);

    [Theory]
    [InlineData("echo Go Version: none, .NET 10.0.16")]
    [InlineData("# .NET: ilc 10.0.16-servicing")]
    public void Programs_WithAnOldRuntime_AreRejected(string line)
    {
        using var folder = new TempDirectory();
        RealTool.Run("/usr/bin/install", [.. Directory.GetFiles(packages.ProgramFolder), folder.Path]).Succeeded();
        File.AppendAllText(folder.Combine("etcd"), line + "\n");

        ToolResult result = RealTool.Run(Path.Combine(Packages.Sources, "package.sh"), [folder.Path, folder.Combine(".out"), "folder"]);

        Assert.Equal(1, result.ExitCode);
        Assert.Contains("contain .NET 10.0.16", result.Error, StringComparison.Ordinal);
    }

    [Fact]
    public void Deb_Contents_StandWhereDebianHasThem()
    {
        string contents = RealTool.Run(RealTool.Require("dpkg-deb", "dpkg"), ["-c", packages.Deb]).Succeeded().Output;
        Assert.All(
            ["/usr/bin/etcd", "/usr/bin/etcdctl", "/lib/systemd/system/etcd.service", "/etc/default/etcd", "/etc/init.d/etcd", "/usr/share/man/man1/etcdctl.1.gz"],
            path => Assert.Contains($" .{path}\n", contents, StringComparison.Ordinal));
    }

    [Fact]
    public void Rpm_HasFedorasLayout_AndKeepsEditedFiles()
    {
        string format = @"[%{FILENAMES} %{FILEUSERNAME} %{FILEFLAGS:fflags}\n]", rpm = Directory.GetFiles(packages.Output, "*.rpm").Single();
        string[] files = RealTool.Run(RealTool.Require("rpm", "rpm"), ["-qp", "--queryformat", format, rpm]).Succeeded().Output.Split('\n');
        Assert.All(
            ["/usr/bin/etcd root ", "/etc/etcd/etcd.conf root cn", "/usr/lib/systemd/system/etcd.service root cn"],
            line => Assert.Contains(line, files));
    }

    [Fact]
    public void Manual_InTheDeb_IsWholeAndItsLinksWork()
    {
        using var folder = new TempDirectory();
        RealTool.Run(RealTool.Require("dpkg-deb", "dpkg"), ["-x", packages.Deb, folder.Path]).Succeeded();
        AssertManual(folder.Combine("usr"));
        Assert.NotEmpty(File.ReadAllBytes(folder.Combine("usr/share/doc/etcd-server/op-guide/configuration.md.gz")));
    }

    [Fact]
    public void Manual_InTheTarball_IsWholeAndItsLinksWork()
    {
        using var folder = new TempDirectory();
        AssertManual(packages.Unpack(folder));
    }

    /// <summary>dpkg would ask which of two versions to keep, and stop where nobody can answer.</summary>
    [Theory]
    [InlineData("etcd.default", "/etc/default/etcd")]
    [InlineData("etcd.init", "/etc/init.d/etcd")]
    public void ConfigurationFiles_DebiansPackage_HasTheSame(string ours, string debians)
    {
        RealTool.RequireEtcd35("etcd");
        string unpacked = Path.Combine(Packages.Sources, "..", ".peers", "etcd-3.5") + debians;
        Assert.Equal(File.ReadAllText(unpacked), File.ReadAllText(Path.Combine(Packages.Sources, "debian", ours)));
    }

    [Fact]
    public void Install_Prefix_PutsProgramsAndUnitThereAndTakesThemAway()
    {
        using var folder = new TempDirectory();
        string install = Path.Combine(packages.Unpack(folder), "install.sh"), prefix = folder.Combine("a folder");
        string said = RealTool.Run(install, ["--prefix", prefix]).Succeeded().Output;
        Assert.Contains($"Installed in {prefix}.", said, StringComparison.Ordinal);
        Assert.Equal("etcdctl get a\n", RealTool.Run(Path.Combine(prefix, "bin", "etcdctl"), ["get", "a"]).Succeeded().Output);
        Assert.Contains($"ExecStart=\"{prefix}/bin/etcd\"", File.ReadAllText(Path.Combine(prefix, "lib/systemd/system/etcd.service")), StringComparison.Ordinal);
        string manual = $"{prefix}/share/doc/etcd/docs/README.md";
        Assert.Contains($"Documentation=\"file:{manual}\"", File.ReadAllLines(Path.Combine(prefix, "lib/systemd/system/etcd.service")));
        Assert.True(File.Exists(manual));
        File.WriteAllText(Path.Combine(prefix, "bin", "mine"), "");
        RealTool.Run(install, ["--prefix", prefix]).Succeeded(); // A second installation.
        RealTool.Run(install, ["--prefix", prefix, "--remove"]).Succeeded();
        Assert.Equal([Path.Combine(prefix, "bin", "mine")], Directory.GetFiles(prefix, "*", SearchOption.AllDirectories));
    }

    [Theory]
    [InlineData("s/2.17/9.9/", "need glibc 9.9 or newer, and this system has 2.")]
    [InlineData("s/$(uname -m)/pdp11/g", "and this machine is pdp11")]
    public void Install_MachineThatCannotRunIt_SaysWhyAndWritesNothing(string change, string reason)
    {
        using var folder = new TempDirectory();
        string install = Path.Combine(packages.Unpack(folder), "install.sh");
        RealTool.Run("/bin/sed", ["-i", change, install]).Succeeded();
        ToolResult result = RealTool.Run(install, ["--prefix", folder.Combine("prefix")]);
        Assert.Equal(1, result.ExitCode);
        Assert.Contains(reason, result.Error, StringComparison.Ordinal);
        Assert.False(Directory.Exists(folder.Combine("prefix")));
    }

    [Theory]
    [InlineData("--prefx", "install.sh: --prefx is unknown")]
    [InlineData("--prefix=/etc/passwd/etcd", "install.sh: /etc/passwd/etcd cannot be written: /etc/passwd is a file")]
    public void DevInstall_WrongArgument_IsRefusedBeforeTheBuild(string argument, string reason)
    {
        ToolResult result = RealTool.Run(Path.Combine(Packages.Sources, "..", "dev"), ["install", argument]);
        Assert.Equal(1, result.ExitCode);
        Assert.StartsWith(reason, result.Error, StringComparison.Ordinal);
    }

    [Fact]
    public void Install_HelpByARelativePath_IsPrinted()
    {
        using var folder = new TempDirectory();
        string install = Path.Combine(Path.GetFileName(packages.Unpack(folder)), "install.sh");
        Assert.Contains("--prefix DIR", RealTool.Run("/bin/sh", [install, "--help"], directory: folder.Path).Succeeded().Output, StringComparison.Ordinal);
    }

    [Fact]
    public void Install_WithoutOpenSsl_NamesThePackage()
    {
        using var folder = new TempDirectory();
        string install = Path.Combine(packages.Unpack(folder), "install.sh");
        // A system whose list of libraries is short.
        Executable.Write(folder.Combine("ldconfig"), "#!/bin/sh\necho 'libc.so.6 (libc6,x86-64) => /lib/libc.so.6'\n");
        var path = new Dictionary<string, string>(StringComparer.Ordinal) { ["PATH"] = $"{folder.Path}:{Environment.GetEnvironmentVariable("PATH")}" };
        string said = RealTool.Run(install, ["--prefix", folder.Combine("prefix")], environment: path).Succeeded().Output;
        Assert.Contains("install libssl3 (Debian, Ubuntu)", said, StringComparison.Ordinal);
    }

    [Fact]
    public void Install_MissingLibrary_IsNamed()
    {
        using var folder = new TempDirectory();
        string tree = packages.Unpack(folder), program = Path.Combine(tree, "bin", "etcdutl");
        Executable.Write(program, "#!/bin/sh\necho 'libssl.so.3: cannot open shared object file' >&2\nexit 127\n");
        ToolResult result = RealTool.Run(Path.Combine(tree, "install.sh"), ["--prefix", folder.Combine("prefix")]);
        Assert.Equal((1, "install.sh: etcdutl does not run here: libssl.so.3: cannot open shared object file\n"), (result.ExitCode, result.Error));
    }

    private static void AssertManual(string prefix)
    {
        string manual = Path.Combine(prefix, "share", "doc", "etcd"), sources = Path.Combine(Packages.Sources, "..", "docs");
        Assert.Empty(Directory.GetFiles(manual, "*.md", SearchOption.AllDirectories).SelectMany(static page => Links(page)
            .Where(link => !Path.Exists(Path.Combine(Path.GetDirectoryName(page)!, link))).Select(link => $"{page}: {link}")));
        // Only links to source code may have become plain text.
        string[] folders = ["", "start", "deploy", "secure", "operate", "recover", "reference"];
        Assert.All(folders.SelectMany(folder => Directory.GetFiles(Path.Combine(sources, folder), "*.md")), page => Assert.All(
            Links(page).Except(Links(Path.Combine(manual, "docs", Path.GetRelativePath(sources, page))), StringComparer.Ordinal),
            static link => Assert.Matches(SourceCode(), link)));
    }

    private static IEnumerable<string> Links(string page) =>
        Link().Matches(File.ReadAllText(page)).Select(static link => link.Groups["path"].Value);

    [GeneratedRegex(@"(\]\(|src="")(?!\w+:)(?<path>[^)#""]+)", RegexOptions.ExplicitCapture)]
    private static partial Regex Link();

    [GeneratedRegex(@"^(\.\./)+(src/|tests/|sim/|CONTRIBUTING\.md)", RegexOptions.ExplicitCapture)]
    private static partial Regex SourceCode();
}
