using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Etcd.TestKit;
using Etcd.TestKit.Processes;

namespace Packaging.Operations;

/// <summary>The guides on space, snapshots, certificates and upgrades. The commands are read from the pages.</summary>
public sealed class DataRunbookTests
{
    private const int Megabyte = 1 << 20;

    [Fact]
    public async Task QuotaReached_Compaction_WritesAreAccepted()
    {
        using var cluster = new RunbookCluster("a");
        await cluster.StartAsync("a", setting: $"ETCD_QUOTA_BACKEND_BYTES={8 * Megabyte}");
        await cluster.PutAsync("big", Megabyte, answer: "database space exceeded");
        Assert.Contains("8.4 MB", cluster.Run("set +e\n" + Runbook.Code("etcdctl doctor")), StringComparison.Ordinal);

        cluster.Run(Runbook.Code("rev="));

        await cluster.PutAsync("after", Megabyte);
        Assert.True(await cluster.HasAsync('a', "big"));
    }

    [Fact]
    public async Task DiskFull_RoomIsMade_WritesAreAccepted()
    {
        RealTool.RequirePrivileges("only root can mount a small file system");
        using var cluster = new RunbookCluster("a");
        using var disk = new SmallDisk(cluster.P("disk"));
        await cluster.StartAsync("a", setting: $"ETCD_DATA_DIR={disk.Path}/data");
        await cluster.PutAsync("kept");
        disk.Fill();
        await cluster.PutAsync("big", Megabyte, answer: "no space left on device");

        disk.MakeRoom();

        await cluster.PutAsync("after");
        Assert.True(await cluster.HasAsync('a', "kept"));
    }

    [Theory]
    [InlineData("a")]
    [InlineData("abc")]
    public async Task Snapshot_Restored_HasOnlyTheKeysFromBeforeIt(string members)
    {
        using var cluster = new RunbookCluster(members);
        await cluster.StartAsync(members);
        await cluster.PutAsync("before");
        cluster.Run(Runbook.Code("etcdctl --endpoints=URL snapshot save", ("URL", RunbookCluster.Url('a')), ("right.db", "backup.db")));
        await cluster.PutAsync("after");
        cluster.Lose(members);

        const string Others = ",b=https://10.0.0.2:2380,c=https://10.0.0.3:2380";
        foreach (char member in members)
        {
            cluster.Run(Runbook.Code(
                "etcdutl snapshot restore", ("/var/lib/etcd/default", cluster.P($"{member}/data")), ("--name a", $"--name {member}"),
                ("urls https://10.0.0.1", $"urls https://{RunbookCluster.Address(member)}"), (Others, members.Length == 1 ? "" : Others)));
        }
        await cluster.StartAsync(members);

        foreach (char member in members)
            Assert.Equal((true, false), (await cluster.HasAsync(member, "before"), await cluster.HasAsync(member, "after")));
        // The last line of the check succeeds in any case, so without it the check is repeated until every member has its hash.
        string check = Runbook.Code("etcdutl snapshot status backup.db -w fields", ("etcdctl auth status", ""));
        string[] lines = (await cluster.RepeatAsync(check)).Split('\n');
        string[] hashes = [.. lines.Where(static line => line.StartsWith("https://", StringComparison.Ordinal)).Select(static line => line.Split(", ")[1])];
        Assert.Equal(Enumerable.Repeat(hashes[0], members.Length), hashes, StringComparer.Ordinal);
    }

    [Fact]
    public async Task CertificateExpired_Renewed_MemberServes()
    {
        using var cluster = new RunbookCluster("a");
        Expire(cluster, "a/ssl/server.pem");
        string check = Runbook.Code("etcdctl pki check", ("FOLDER", cluster.P("")), ("URL", RunbookCluster.Url('a')));
        Assert.Matches("server.pem.*expired", cluster.Try(check).Output);

        cluster.PkiUp();

        await cluster.StartAsync("a");
        await cluster.RepeatAsync(check);
    }

    /// <summary>One member is enough for the steps; tests/Compatibility/Interop exchanges the members of a cluster of three.</summary>
    [Fact]
    public async Task Upgrade_FromGoAndBack_KeepsTheKeysOfBoth()
    {
        string former = RealTool.RequireEtcd35("etcd");
        using var cluster = new RunbookCluster("a");
        await cluster.StartAsync("a", former);
        await cluster.WaitForVersionAsync("3.5.0");
        await cluster.PutAsync("theirs");
        cluster["a"].Stop();

        await cluster.StartAsync("a");
        await cluster.RepeatAsync(Runbook.Code("etcdctl endpoint health"));
        await cluster.PutAsync("ours");
        cluster["a"].Stop();

        await cluster.StartAsync("a", former);
        Assert.True(await cluster.HasAsync('a', "theirs") && await cluster.HasAsync('a', "ours"));
    }

    /// <summary>Replaces a certificate with one that differs in its dates: it expired yesterday.</summary>
    private static void Expire(RunbookCluster cluster, string name)
    {
        using X509Certificate2 valid = X509CertificateLoader.LoadCertificateFromFile(cluster.P(name));
        using var authority = ECDsa.Create();
        authority.ImportFromPem(File.ReadAllText(cluster.P("ca/ca-key.pem")));
        var request = new CertificateRequest(valid.SubjectName, valid.PublicKey, HashAlgorithmName.SHA256);
        foreach (X509Extension extension in valid.Extensions)
            request.CertificateExtensions.Add(extension);
        DateTimeOffset now = TimeProvider.System.GetUtcNow();
        using X509Certificate2 expired = request.Create(valid.IssuerName, X509SignatureGenerator.CreateForECDsa(authority), now.AddDays(-2), now.AddDays(-1), valid.SerialNumberBytes.Span);
        File.WriteAllText(cluster.P(name), expired.ExportCertificatePem());
    }
}
