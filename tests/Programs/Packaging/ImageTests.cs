using System.Security.Cryptography;
using System.Text.Json;
using Etcd.TestKit;

namespace Packaging;

/// <summary>The image of <c>./dev package</c>, read as a container engine reads it.</summary>
public sealed class ImageTests(Packages packages) : IClassFixture<Packages>
{
    [Fact]
    public void Image_ReadFromItsIndex_RunsEtcdAsItsOwnUser()
    {
        using var folder = new TempDirectory();
        RealTool.Run("/bin/tar", ["-xf", Directory.GetFiles(packages.Output, "etcd-*.oci.tar").Single(), "-C", folder.Path]).Succeeded();
        using JsonDocument index = JsonDocument.Parse(File.ReadAllText(folder.Combine("index.json")));
        using JsonDocument manifest = JsonDocument.Parse(Blob(folder, index.RootElement.GetProperty("manifests")[0]));
        using JsonDocument image = JsonDocument.Parse(Blob(folder, manifest.RootElement.GetProperty("config")));
        JsonElement config = image.RootElement.GetProperty("config");
        Assert.Equal(("65532:65532", "/usr/local/bin/etcd"), (config.GetProperty("User").GetString(), config.GetProperty("Cmd")[0].GetString()));

        using JsonDocument classic = JsonDocument.Parse(File.ReadAllText(folder.Combine("manifest.json")));
        JsonElement entry = classic.RootElement[0];
        Assert.StartsWith("localhost/etcd:", entry.GetProperty("RepoTags")[0].GetString(), StringComparison.Ordinal);
        Assert.Equal(Blob(folder, manifest.RootElement.GetProperty("config")),
            File.ReadAllBytes(folder.Combine(entry.GetProperty("Config").GetString()!)));
        Assert.Equal(
            Blob(folder, manifest.RootElement.GetProperty("layers")[0]),
            File.ReadAllBytes(folder.Combine(entry.GetProperty("Layers")[0].GetString()!)));

        File.WriteAllBytes(folder.Combine("layer.tar.gz"), Blob(folder, manifest.RootElement.GetProperty("layers")[0]));
        string files = RealTool.Run("/bin/tar", ["-tvzf", folder.Combine("layer.tar.gz"), "--numeric-owner"]).Succeeded().Output;
        Assert.Matches(@"-rwxr-xr-x 0/0 .* \./usr/local/bin/etcd\n", files);
        Assert.Matches(@"drwx------ 65532/65532 .* \./var/lib/etcd/\n", files);
        // The last three are in the image because OpenSSL needs them.
        Assert.All(
            ["libssl.so.3", "libsqlite3.so.0", "libcrypto.so.3", "libzstd.so.1", "libc.so.6"],
            library => Assert.Matches($@"-rwxr-xr-x 0/0 .*-linux-gnu/{library}\n", files));
    }

    [Theory]
    [InlineData("root-etcd", "localhost/etcd:v3.7.", "0:0", "./usr/local/bin/etcd\n")]
    [InlineData("bitnami-etcd", "localhost/bitnami-etcd:", "1001", "opt/bitnami/scripts/etcd/healthcheck.sh -> /usr/local/bin/etcd\n")]
    public void Variant_HasTheNameUserAndPathsThatItsToolsExpect(string variant, string name, string user, string file)
    {
        using var folder = new TempDirectory();
        RealTool.Run("/bin/tar", ["-xf", Directory.GetFiles(packages.Output, $"{variant}-*.oci.tar").Single(), "-C", folder.Path])
            .Succeeded();
        JsonElement entry = JsonElement.Parse(File.ReadAllText(folder.Combine("index.json"))).GetProperty("manifests")[0];
        var manifest = JsonElement.Parse(Blob(folder, entry));
        JsonElement config = JsonElement.Parse(Blob(folder, manifest.GetProperty("config"))).GetProperty("config");
        File.WriteAllBytes(folder.Combine("top.tar.gz"), Blob(folder, manifest.GetProperty("layers").EnumerateArray().Last()));

        Assert.StartsWith(
            name, entry.GetProperty("annotations").GetProperty("io.containerd.image.name").GetString(), StringComparison.Ordinal);
        Assert.Equal(user, config.GetProperty("User").GetString());
        Assert.Contains(
            file, RealTool.Run("/bin/tar", ["-tvzf", folder.Combine("top.tar.gz")]).Succeeded().Output, StringComparison.Ordinal);
    }

    /// <summary>What a descriptor refers to, with its size and digest checked.</summary>
    private static byte[] Blob(TempDirectory layout, JsonElement descriptor)
    {
        string digest = descriptor.GetProperty("digest").GetString()!;
        byte[] content = File.ReadAllBytes(layout.Combine("blobs/" + digest.Replace(':', '/')));
        Assert.Equal(("sha256:" + Convert.ToHexStringLower(SHA256.HashData(content)), content.Length), (digest, descriptor.GetProperty("size").GetInt32()));
        return content;
    }
}
