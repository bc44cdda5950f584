using System.Security.Cryptography;
using System.Text;
using Etcd.Cryptography.EncryptedKeys;
using Etcd.Encryption;
using Etcd.Encryption.Sources;
using Etcd.TestKit;
using static Setup.Machines;

namespace Setup.Sealing;

/// <summary>What a thief finds in the blocks of a member's disk, also in those of deleted files.</summary>
public sealed class RawDiskTests
{
    private const string KeyName = "/sessions/7f3a9c0e";

    [Theory]
    [InlineData("--seal-keys")]
    [InlineData("")]
    public async Task Image_AfterAJoinARenewalAndARotation_HasKeysOnlyWithoutTheFlag(string flag)
    {
        using var site = new Machines();
        await site.InitAsync("a", 1, $"$KEY {flag}");
        await site.RunAsync($"{RealTool.Require("mkfs.ext4", "e2fsprogs")} -q image 400M && mkdir b && mount -o loop image b");
        byte[][] first, last;
        try
        {
            await site.RunAsync(Join("b", 2));
            await site.StartAsync("b");
            await site.UntilVotersAsync(2);
            first = ReadSecrets(site);
            await site.RunAsync(At("b", $"put {KeyName} 1"));
            await site.RunAsync($"rm b/ssl/server.pem && {As("b", "pki rotate")} && test -s b/ssl/server.pem", "is complete");
            last = ReadSecrets(site);
            await site.StopAsync("b");
            await site.RunAsync($"etcdutl audit search b/log --key {KeyName} $KEY || [ $? = 3 ]", $"put {KeyName}");
        }
        finally
        {
            await site.RunAsync("sync -f b; umount --lazy b");
        }

        byte[] image = await File.ReadAllBytesAsync(site.PathOf("image"), TestContext.Current.CancellationToken);
        bool IsFound(byte[] secret) => FormsOf(secret).Any(form => image.AsSpan().IndexOf(form) >= 0);
        Assert.Equal(8, first.Concat(last).DistinctBy(Convert.ToHexString).Count());
        Assert.Equal(flag == "" ? 6 : 0, (flag == "" ? last : [.. first, .. last]).Count(IsFound));
        Assert.Equal(flag == "", image.AsSpan().IndexOf(System.Text.Encoding.UTF8.GetBytes(KeyName)) >= 0);
    }

    /// <summary>The 32 secret bytes of both CAs' keys, both TLS keys, root's and the audit log's.</summary>
    private static byte[][] ReadSecrets(Machines site)
    {
        using Keyring keys = KeySources.OfProcess.Open($"file:{site.PathOf("key")}");
        var protection = new KeyProtection("") { Seal = new KeySeal(keys, isOn: false, TimeProvider.System) { MayBlock = true } };
        string audit = protection.Decrypt(site.Read("b/data/audit/signing.key"), "");
        IEnumerable<byte[]> others = Directory.GetFiles(site.PathOf("b"), "*-key.pem", SearchOption.AllDirectories).Select(path =>
        {
            using var key = ECDsa.Create();
            key.ImportFromPem(protection.Decrypt(File.ReadAllText(path), path));
            return key.ExportParameters(includePrivateParameters: true).D!;
        });
        return [.. others, Convert.FromBase64String(audit[PemEncoding.Find(audit).Base64Data])[^32..]];
    }

    /// <summary>Each half by itself, because a line may end within one. Base64 depends on where a group of three bytes begins.</summary>
    private static IEnumerable<byte[]> FormsOf(byte[] secret) => secret.Chunk(16).SelectMany(static half =>
        Enumerable.Range(0, 3).Select(skipped => Convert.ToBase64String(half, skipped, 12))
            .Concat([Convert.ToHexString(half), Convert.ToHexStringLower(half)]).Select(Encoding.ASCII.GetBytes)
            .Concat([half, [.. Enumerable.Reverse(half)]]));
}
