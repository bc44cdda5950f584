using System.Buffers.Binary;
using System.Text.Json.Nodes;
using Etcd.TestKit;
using Etcd.TestKit.Processes;

namespace RoutineOperations;

/// <summary>What goes wrong, each with what the manual says to do about it.</summary>
internal sealed class Mishaps(Site site)
{
    /// <summary>Longer than the 30 s after which a member checks its key again, or takes the archive over from a silent one.</summary>
    private static readonly TimeSpan s_outage = TimeSpan.FromSeconds(35);

    private readonly Cluster _cluster = site.Cluster;

    public async Task LoseMinioAsync()
    {
        await site.Minio.KillAsync();
        await WaitForDoctorToReportAsync($"cannot reach {site.Minio.Endpoint}");
        await Task.Delay(s_outage);
        await site.Minio.StartAgainAsync();
        await _cluster.RepeatAsync("etcdctl archive status");
    }

    public async Task SealVaultAsync()
    {
        await site.Vault.PostAsync("sys/seal");
        await WaitForDoctorToReportAsync("sealed");
        await _cluster.RepeatAsync(
            "etcdctl member ok-to-stop b",
            static result => result.ExitCode == 1 && (result.Output + result.Error).Contains("encryption key"));
        await Task.Delay(s_outage);
        await site.Vault.PostAsync("sys/unseal", new() { ["key"] = site.Vault.UnsealKey });
    }

    public async Task DeleteByAccidentAsync()
    {
        const string Shop = "namespaces/shop/configmaps";
        await site.Api.CreateNamespaceAsync("shop");
        for (int number = 0; number < 20; number++)
            await site.Api.SendAsync(HttpMethod.Post, Shop, KubeApiServer.ConfigMap($"item{number}", $"price {number}"));
        string[] before = await ListAsync();
        long revision = (await _cluster.Members[0].StatusAsync()).Revision;
        await site.Api.SendAsync(HttpMethod.Delete, Shop);
        Assert.Empty(await ListAsync());

        await site.Shell.RepeatAsync(
            "etcdutl audit search */log/audit*.log --key /registry/configmaps/shop/item7",
            static result => result.Output.Split('\n').Any(static line => line.Contains("kube") && line.Contains("delete")));
        string revert = $"etcdctl archive revert {Cluster.ArchiveUrl} --encryption-key '{site.EncryptionKey}' "
            + $"--prefix /registry/ --match '/shop(/|$)' --only-missing --rev {revision}";
        // Repeated, because the archive is about a second behind.
        await _cluster.RepeatAsync(revert);
        string printedCommand = (await _cluster.RunAsync(revert)).TrimEnd().Split('\n')[^1];
        await _cluster.RunAsync(printedCommand);
        Assert.Equal(before, await ListAsync());

        async Task<string[]> ListAsync() =>
        [
            .. (await site.Api.SendAsync(HttpMethod.Get, Shop))["items"]!.AsArray()
                .Select(static item => $"{item!["metadata"]!["uid"]} {item["data"]!["text"]}"),
        ];
    }

    public async Task KillLeaderAsync()
    {
        Member leader = await _cluster.WaitForLeaderAsync();
        leader.Kill();
        await WaitForDoctorToReportAsync(leader.ClientUrl);
        leader.Launch();
        await leader.WaitUntilItVotesAsync();
    }

    public async Task WipeDiskAsync()
    {
        Member member = _cluster.Members[1];
        ulong oldId = (await member.StatusAsync()).Id;
        member.Kill();
        await site.Shell.RunAsync($"rm -r {member.Name}/data/*");
        member.Launch();
        await member.WaitUntilItVotesAsync();
        Assert.NotEqual(oldId, (await member.StatusAsync()).Id);
    }

    public async Task DamagePageAsync()
    {
        Member member = await _cluster.WaitForLeaderAsync();
        ulong id = (await member.StatusAsync()).Id;
        JsonNode record = JsonNode.Parse(await _cluster.RunAsync("etcdctl get /registry/namespaces/default -w json"))!["kvs"]![0]!;
        Overwrite(member.PathOf("data/member/snap/db"), (long)record["mod_revision"]!);
        string damaged = member.PathOf("data/member/damaged.db");
        await Wait.UntilAsync(() => File.Exists(damaged), $"{member.Name} repairs itself");
        await member.WaitUntilItVotesAsync();
        Assert.Equal(id, (await member.StatusAsync()).Id);
        await WaitForDoctorToReportAsync("damaged.db");
        File.Delete(damaged);
    }

    public async Task LoseMachineAsync()
    {
        Member member = _cluster.Members[2];
        member.Kill();
        // Its audit log stays, as it would with a log shipper.
        await site.Shell.RunAsync($"mv {member.Name} {member.Name}.lost");
        await WaitForDoctorToReportAsync(member.ClientUrl);
        await Cluster.JoinAsync(member, await _cluster.RunAsync($"etcdctl member replace {member.Name}"));
    }

    /// <summary>Damages the value of a revision. It is encrypted, so it is found by the key before it (docs/formats/disk.md).</summary>
    private static void Overwrite(string database, long revision)
    {
        byte[] key = new byte[17];
        BinaryPrimitives.WriteInt64BigEndian(key, revision);
        key[8] = (byte)'_';
        // By other programs, because .NET would ask for a lock on the file, which the member holds.
        byte[] file = Convert.FromBase64String(RealTool.Run("/usr/bin/base64", [database]).Succeeded().Output);
        int copies = 0;
        // Free pages may have older copies.
        for (int at = 0; file.AsSpan(at).IndexOf(key) is var found and >= 0; copies++)
        {
            at += found + key.Length;
            RealTool.Run("/bin/dd", [$"of={database}", "bs=1", $"seek={at}", "conv=notrunc,fsync"], "a bad sector").Succeeded();
        }
        Assert.True(copies > 0, $"{database} does not have revision {revision}");
    }

    private Task WaitForDoctorToReportAsync(string text) =>
        _cluster.RepeatAsync("etcdctl doctor", result => result.ExitCode != 0 && result.Output.Contains(text, StringComparison.Ordinal));
}
