using System.Security.Cryptography;
using System.Text.Json.Nodes;
using Etcd.TestKit;

namespace Packaging;

/// <summary>What lets a user check a package: its bill of materials, the signature, and a second build.</summary>
public sealed class ProvenanceTests(Packages packages) : IClassFixture<Packages>
{
    [Fact]
    public void EveryPackage_HasABillWithItsHash()
    {
        string[] files = [.. Directory.GetFiles(packages.Output, "*etcd*").Where(static file => Path.GetExtension(file) != ".json")];
        Assert.Equal(7, files.Length);
        Assert.All(files, static file => Assert.Equal(
            Convert.ToHexStringLower(SHA256.HashData(File.ReadAllBytes(file))),
            (string?)BillOf(file)["metadata"]!["component"]!["hashes"]![0]!["content"]));
    }

    [Fact]
    public void BillOfAnImage_ListsWhatRuns_AndNoBuildTool()
    {
        JsonArray components = BillOf(Directory.GetFiles(packages.Output, "etcd-*.oci.tar").Single())["components"]!.AsArray();
        string urls = string.Join('\n', components.Select(static component => (string?)component!["purl"]));

        Assert.All(
            ["pkg:nuget/AWSSDK.S3@", "pkg:npm/preact@", "pkg:deb/debian/libssl3t64@3.5.", "pkg:deb/debian/libc6@2.41"],
            url => Assert.Contains(url, urls, StringComparison.Ordinal));
        Assert.DoesNotMatch("Analyzer|ILLink|typescript", urls);
    }

    [Fact(Explicit = true)]
    public void SecondBuild_WithAKey_HasTheSameBytesAndASignature()
    {
        using var folder = new TempDirectory();
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        File.WriteAllText(folder.Combine("key.pem"), key.ExportPkcs8PrivateKeyPem());
        RealTool.Require("openssl", "openssl");
        var environment = new Dictionary<string, string> { ["SIGNING_KEY"] = folder.Combine("key.pem"), ["TZ"] = "Asia/Tokyo" };

        Packages.Build([packages.ProgramFolder, folder.Path], environment);

        (byte[] sums, byte[] signature) = (Read(folder.Path, "SHA256SUMS"), Read(folder.Path, "SHA256SUMS.sig"));
        Assert.Equal(Read(packages.Output, "SHA256SUMS"), sums);
        Assert.True(key.VerifyData(sums, signature, HashAlgorithmName.SHA256, DSASignatureFormat.Rfc3279DerSequence));
    }

    [Fact]
    public void Deb_NamesTheMaintainerThatWasSet()
    {
        using var folder = new TempDirectory();
        const string Maintainer = "R&D <packages@example.com>";

        Packages.Build([packages.ProgramFolder, folder.Path, "deb"], new() { ["PACKAGE_MAINTAINER"] = Maintainer });

        string deb = Directory.GetFiles(folder.Path, "*.deb").Single();
        Assert.Equal($"{Maintainer}\n", RealTool.Run(RealTool.Require("dpkg-deb", "dpkg"), ["-f", deb, "Maintainer"]).Succeeded().Output);
    }

    private static byte[] Read(string folder, string name) => File.ReadAllBytes(Path.Combine(folder, name));

    private static JsonNode BillOf(string package) => JsonNode.Parse(File.ReadAllText($"{package}.cdx.json"))!;
}
