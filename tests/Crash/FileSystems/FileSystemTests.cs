using System.Text.Json.Nodes;
using Etcd.Client;
using Etcd.Protocol.Rpc;
using Etcd.TestKit;
using Etcd.TestKit.Processes;

namespace FileSystems;

/// <summary>What a member does with its files, on each file system that users put them on (docs/reference/file-systems.md).</summary>
public sealed class FileSystemTests
{
    /// <summary>With <see cref="ValueBytes"/>, more than the sockets hold of a download that has paused.</summary>
    private const int Keys = 150, ValueBytes = 100_000;

    private static readonly TimeSpan s_requestLimit = TimeSpan.FromSeconds(15);
    private static readonly string s_value = new('v', ValueBytes);

    /// <summary>A container's file system runs in CI, and all of them in the long tests.</summary>
    public static TheoryData<string> Kinds => Tier.IsLong ? ["overlay", "tmpfs", "ext4", "xfs", "btrfs", "fuse"] : ["overlay"];

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task Defragmentation_BesideADownload_LeavesASnapshotThatRestores(string kind)
    {
        using var volume = new Volume(kind);
        using var member = new EtcdProcess(EtcdProgram.Ours, volume.Combine("data"));
        member.Start();
        await PutKeysAsync(member);
        await DownloadAroundAsync(member, volume.Combine("saved.db"), () => member.Ctl.Run("defrag", "--command-timeout=50s"));
        await AssertKeysAfterAKillAsync(member);

        using var restored = new EtcdProcess(EtcdProgram.Ours, volume.Combine("restored"));
        RealTool.Run(OurProgram.Native("etcdutl"), ["snapshot", "restore", volume.Combine("saved.db"), "--data-dir", restored.DataDirectory])
            .Succeeded();
        restored.Start();
        await AssertKeysAsync(restored);
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task Encryption_SwitchedOnAndRotatedBesideADownload_LeavesNoReadableValue(string kind)
    {
        using var volume = new Volume(kind);
        using var plain = new EtcdProcess(EtcdProgram.Ours, volume.Combine("data"));
        plain.Start();
        await PutKeysAsync(plain);
        plain.Stop();

        string key = volume.Combine("key");
        await File.WriteAllTextAsync(key, System.Security.Cryptography.RandomNumberGenerator.GetHexString(64), Cancellation);
        File.SetUnixFileMode(key, UnixFileMode.UserRead);
        using var member = new EtcdProcess(EtcdProgram.Ours, plain.DataDirectory, "default", $"--encryption-key=file:{key}");
        member.Start();
        await DownloadAroundAsync(member, volume.Combine("saved.db"), () =>
            RealTool.Run(OurProgram.Native("etcdctl"), ["--endpoints", member.Endpoint, "encryption", "rotate"]).Succeeded());
        await AssertKeysAfterAKillAsync(member);
        Assert.Equal(1, RealTool.Run("/bin/grep", ["-rqF", s_value[..64], member.DataDirectory]).ExitCode);
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task Follower_FarBehindAndThenDamaged_GetsASnapshotAndRepairsItself(string kind)
    {
        using var volume = new Volume(kind);
        MemberPlan usual = new(EtcdProgram.Ours, []), onVolume = new(EtcdProgram.Ours, ["--data-dir", volume.Combine("data")]);
        using var cluster = new ProcessCluster(
            [usual, usual, onVolume], "--snapshot-count=10", "--snapshot-catchup-entries=5", "--catch-up-from-disk=false");
        EtcdProcess member = cluster.Members[2];
        member.Stop();
        await PutKeysAsync(cluster.Members[0]);
        member.Start();
        Assert.Contains("receiving database snapshot", member.Log, StringComparison.Ordinal);
        await AssertKeysAsync(member);

        member.Stop();
        await using (FileStream database = File.OpenWrite(volume.Combine("data/member/snap/db")))
        {
            database.Position = 1 << 20;
            await database.WriteAsync(new byte[Keys * ValueBytes / 2], Cancellation);
        }
        member.Start();
        await AssertKeysAfterAKillAsync(member);
        await cluster.AssertOneHashAsync();
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task FullDisk_RejectsWritesAndServesReads_UntilThereIsSpace(string kind)
    {
        using var volume = new Volume(kind);
        using var member = new EtcdProcess(EtcdProgram.Ours, volume.Combine("data"));
        member.Start();
        await PutKeysAsync(member);
        await Wait.UntilAsync(() => File.Exists(volume.Combine("data/member/snap/db.tmp.reserve")), log: () => member.Log);
        using var client = new EtcdClient(new EtcdClientOptions { Endpoints = [member.Endpoint], RequestTimeout = s_requestLimit });
        int acknowledged = 0;
        // This driver reports a full disk only at the sync, and a failed sync stops the member.
        bool stops = kind == "fuse";

        volume.Fill();
        await Wait.UntilAsync(async () => !await TryPutAsync(), log: () => member.Log);
        if (stops)
            member.WaitForEnd();
        else
            await AssertKeysAsync(member);
        volume.MakeRoom();
        if (stops)
            member.Start();
        await Wait.UntilAsync(TryPutAsync, log: () => member.Log);
        await AssertKeysAfterAKillAsync(member);
        Assert.InRange((await client.Kv.GetAsync("more", Cancellation))!.Version, acknowledged, acknowledged + (stops ? 1 : 0));

        async Task<bool> TryPutAsync()
        {
            try
            {
                await client.Kv.PutAsync("more", s_value, Cancellation);
                acknowledged++;
                return true;
            }
            catch (EtcdClientException failure)
            {
                Assert.True(
                    stops || failure.Message.Contains("no space left on device", StringComparison.Ordinal), $"{failure}\n{member.Log}");
                return false;
            }
        }
    }

    private static async Task PutKeysAsync(EtcdProcess member)
    {
        using var client = new EtcdClient(member.Endpoint);
        for (int i = 0; i < Keys; i++)
            await client.Kv.PutAsync($"k{i}", s_value, Cancellation);
    }

    private static async Task AssertKeysAsync(EtcdProcess member)
    {
        using var client = new EtcdClient(member.Endpoint);
        RangeResponse all = await client.Kv.RangeAsync(KeyRange.Prefix("k"), Cancellation);
        Assert.Equal(Keys, all.Kvs.Count(static pair => pair.Value.ToStringUtf8() == s_value));
    }

    private static Task AssertKeysAfterAKillAsync(EtcdProcess member)
    {
        member.Kill();
        member.Start();
        return AssertKeysAsync(member);
    }

    /// <summary>Saves a snapshot, and pauses after its first part while the member replaces the file that it is read from.</summary>
    private static async Task DownloadAroundAsync(EtcdProcess member, string path, Action replace)
    {
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        using var request = new HttpRequestMessage(HttpMethod.Post, $"http://{member.Endpoint}/v3/maintenance/snapshot");
        using HttpResponseMessage response = await http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, Cancellation);
        replace();
        await Task.Delay(500, Cancellation); // Time for the member to truncate the old file, which it must not do.
        using var lines = new StreamReader(await response.Content.ReadAsStreamAsync(Cancellation));
        await using FileStream saved = File.Create(path);
        while (await lines.ReadLineAsync(Cancellation) is { } line)
            await saved.WriteAsync(Convert.FromBase64String((string)JsonNode.Parse(line)!["result"]!["blob"]!), Cancellation);
        Assert.True(saved.Length > Keys * ValueBytes);
    }
}
