using System.Runtime.InteropServices;
using System.Text.Json.Nodes;
using Etcd.TestKit;

namespace Packaging;

/// <summary>Packages for the other architecture, of programs that are only ELF headers. packaging/smoke.sh runs real ones.</summary>
public sealed class ArchitectureTests
{
    private static readonly bool s_isArm = RuntimeInformation.OSArchitecture == Architecture.Arm64;
    private static readonly string s_own = s_isArm ? "arm64" : "amd64", s_other = s_isArm ? "amd64" : "arm64";
    private static readonly string s_otherMachine = s_isArm ? "x86_64" : "aarch64";

    [Fact(Explicit = true)]
    public void Package_ProgramsOfTwoArchitectures_GivesEachItsPackagesAndOneImageOfBoth()
    {
        using var folder = new TempDirectory();
        string own = folder.Combine("own"), other = folder.Combine("other"), into = folder.Combine("packages");
        byte[] header = [0x7F, .. "ELF"u8, .. new byte[14], s_isArm ? (byte)0x3E : (byte)0xB7, 0, .. "GLIBC_2.28"u8];
        File.WriteAllBytes(folder.Combine("header"), header);
        foreach (string name in Packages.Programs)
        {
            Executable.Write(Path.Combine(own, name), "#!/bin/sh\n# GLIBC_2.17\n");
            Executable.Copy(folder.Combine("header"), Path.Combine(other, name));
        }
        Executable.Write(folder.Combine($"tools/qemu-{s_otherMachine}"), "#!/bin/sh\necho help\n");
        Executable.Write(folder.Combine("root/usr/lib/libssl.so.3"), "the other libssl");
        var environment = new Dictionary<string, string>(StringComparer.Ordinal)
        {
            ["PATH"] = $"{folder.Combine("tools")}:{Environment.GetEnvironmentVariable("PATH")}",
            ["ETCD_FOREIGN_LIBRARIES"] = folder.Combine("root"),
        };

        Packages.Build([$"{own}:{other}", into], environment);

        string deb = Directory.GetFiles(into, $"*_{s_other}.deb").Single();
        Assert.Matches(
            $@"Architecture: {s_other}\nDepends: .*libc6 \(>= 2.28\)", Run("/usr/bin/dpkg-deb", "-f", deb, "Architecture", "Depends"));
        string rpm = Directory.GetFiles(into, $"*.{s_otherMachine}.rpm").Single();
        Assert.Contains("(GLIBC_2.28)", Run(RealTool.Require("rpm", "rpm"), "-qp", "--requires", rpm), StringComparison.Ordinal);
        string tarball = Directory.GetFiles(into, $"*-{s_other}.tar.gz").Single();
        Assert.Contains(
            $"are for {s_otherMachine},", Run("/bin/tar", "-xzOf", tarball, "--wildcards", "*/install.sh"), StringComparison.Ordinal);

        Run("/bin/tar", "-xf", Directory.GetFiles(into, "etcd-*-multiarch.oci.tar").Single(), "-C", folder.Path);
        string PathOf(JsonNode? descriptor) => folder.Combine("blobs/" + ((string)descriptor!["digest"]!).Replace(':', '/'));
        JsonNode Read(JsonNode? descriptor) => JsonNode.Parse(File.ReadAllText(PathOf(descriptor)))!;
        JsonArray images = Read(JsonNode.Parse(File.ReadAllText(folder.Combine("index.json")))!["manifests"]![0])["manifests"]!.AsArray();
        Assert.Equal([s_own, s_other], images.Select(static image => (string?)image!["platform"]!["architecture"]));
        Assert.Equal([s_own, s_other], images.Select(image => (string?)Read(Read(image)["config"])["architecture"]));
        string layer = PathOf(Read(images[1])["layers"]![0]);
        Assert.Equal("the other libssl", Run("/bin/tar", "-xzOf", layer, "./usr/lib/libssl.so.3"));
    }

    [Theory]
    [InlineData("--arch", "sparc")]
    [InlineData("arm64")]
    public void DevPackage_WrongArgument_IsRejectedBeforeTheBuild(params string[] arguments)
    {
        ToolResult result = RealTool.Run(Path.Combine(Packages.Sources, "..", "dev"), ["package", .. arguments]);
        Assert.Equal((1, "dev: package takes --arch amd64 or --arch arm64; without it, it builds both\n"), (result.ExitCode, result.Error));
    }

    private static string Run(string program, params string[] arguments) => RealTool.Run(program, arguments).Succeeded().Output;
}
