using System.IO.Compression;
using System.Reflection.Metadata;
using System.Reflection.PortableExecutable;
using System.Security.Cryptography;
using Etcd.TestKit;

namespace Packaging;

/// <summary>The zips for Windows and macOS.</summary>
public sealed class ZipTests : IDisposable
{
    private readonly TempDirectory _folder = new();

    public ZipTests()
    {
        RealTool.Require("jq", "jq");
        RealTool.Require("zip", "zip");
    }

    private string Programs => _folder.Combine("programs");

    private string Output => _folder.Combine("packages");

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData("win-x64", ".exe", "windows-amd64")]
    [InlineData("osx-arm64", "", "darwin-arm64")]
    public void Zip_HasExecutablePrograms_AChecksumAndABill(string runtime, string extension, string system)
    {
        WritePrograms($"{runtime}/11.0.999", extension);

        Package().Succeeded();

        string file = Directory.GetFiles(Output, $"etcd-*-{system}.zip").Single();
        using ZipArchive zip = ZipFile.OpenRead(file);
        IEnumerable<string> executable =
            from entry in zip.Entries
            where ((UnixFileMode)(entry.ExternalAttributes >>> 16)).HasFlag(UnixFileMode.OtherExecute)
            select entry.Name;
        Assert.Equivalent(Packages.Programs.Select(name => name + extension), executable, strict: true);
        Assert.Contains(zip.Entries, static entry => entry.Name == "copyright");
        string sum = Convert.ToHexStringLower(SHA256.HashData(File.ReadAllBytes(file)));
        Assert.Contains($"{sum}  {Path.GetFileName(file)}\n", File.ReadAllText($"{Output}/SHA256SUMS"), StringComparison.Ordinal);
        string bill = File.ReadAllText($"{file}.cdx.json");
        Assert.Contains($"pkg:nuget/Microsoft.NETCore.App.Runtime.{runtime}@11.0.999", bill, StringComparison.Ordinal);
    }

    [Fact]
    public void Zip_WithAnOutdatedRuntime_IsRejected()
    {
        WritePrograms("osx-arm64/11.0.0", "");

        ToolResult result = Package();

        Assert.Equal(1, result.ExitCode);
        Assert.Contains("build them again with ./dev package", result.Error, StringComparison.Ordinal);
    }

    [Fact(Explicit = true)]
    public void Programs_ForAppleSilicon_AreSigned_AndHaveLibrariesThatAreNewEnough()
    {
        // In a copy, because other tests pack the same projects meanwhile.
        const string Publish = """
            set -eo pipefail
            tar -cC "$0/.." --exclude={bin,obj} global.json .editorconfig CHANGELOG.md Directory.{Build,Packages}.props apps packaging src |
              tar -x
            UseSharedCompilation=true packaging/publish-desktop.sh osx-arm64 programs
            """;
        RealTool.Run("/bin/bash", ["-c", Publish, Packages.Sources], directory: _folder.Path, limit: TimeSpan.FromMinutes(30)).Succeeded();

        Assert.All(Packages.Programs, name => AssertSigned(File.ReadAllBytes(Path.Combine(Programs, name))));
        Assert.All(Directory.GetFiles(Programs, "*.dll"), AssertReferencesAreNewEnough);
    }

    /// <summary>An ad-hoc signature ends the file, and lists the hashes of the pages before it.</summary>
    private static void AssertSigned(byte[] program)
    {
        const int PageBytes = 4096;
        ReadOnlySpan<byte> signatureMagic = [0xfa, 0xde, 0x0c, 0xc0];
        int start = program.AsSpan().LastIndexOf(signatureMagic);
        Assert.True(start > 0, "the program has no signature");
        byte[] hashes = [.. program[..start].Chunk(PageBytes).SelectMany(static page => SHA256.HashData(page))];
        Assert.True(program.AsSpan(start).IndexOf(hashes) > 0, "the signature is not for these bytes");
    }

    private ToolResult Package() =>
        RealTool.Run(Path.Combine(Packages.Sources, "package.sh"), [Programs, Output], limit: TimeSpan.FromMinutes(5));

    private void AssertReferencesAreNewEnough(string library)
    {
        using var file = new PEReader(File.OpenRead(library));
        MetadataReader metadata = file.GetMetadataReader();
        foreach (AssemblyReference reference in metadata.AssemblyReferences.Select(metadata.GetAssemblyReference))
        {
            // .NET's facades also refer to libraries that it does not ship.
            string path = Path.Combine(Programs, $"{metadata.GetString(reference.Name)}.dll");
            Assert.True(!File.Exists(path) || MetadataReader.GetAssemblyName(path).Version >= reference.Version, $"{path} is too old");
        }
    }

    private void WritePrograms(string runtimePack, string extension)
    {
        Directory.CreateDirectory(Programs);
        foreach (string name in Packages.Programs)
            File.WriteAllText(Path.Combine(Programs, name + extension), name);
        File.WriteAllText(
            Path.Combine(Programs, "etcd.deps.json"),
            $$"""{ "libraries": { "runtimepack.Microsoft.NETCore.App.Runtime.{{runtimePack}}": { "type": "runtimepack" } } }""");
    }
}
