using System.Security.Cryptography.X509Certificates;
using System.Text.RegularExpressions;
using Etcd.TestKit;
using Etcd.TestKit.Processes;

namespace RoutineOperations;

/// <summary>What an operator does on purpose, and what the members do by the calendar.</summary>
internal sealed partial class PlannedWork(Site site)
{
    private readonly Cluster _cluster = site.Cluster;
    private readonly DateTime _firstCertificatesEnd = CertificateFiles(site).Max(EndOf);

    public async Task SaveSnapshotAsync()
    {
        await site.Shell.RunAsync(_cluster.Members[1].Alone("etcdctl snapshot save backup.db"));
        await site.Shell.RunAsync("etcdutl snapshot status backup.db --encryption-key file:recovery.pem");
        Assert.DoesNotContain(Load.KeyPrefix, await File.ReadAllTextAsync(site.Shell.PathOf("backup.db")), StringComparison.Ordinal);
    }

    public async Task RotateEncryptionKeysAsync()
    {
        string[] before = await DataKeysAsync();
        await site.Vault.PostAsync("transit/keys/etcd/rotate");
        await _cluster.RunAsync("etcdctl encryption rotate");
        Assert.Empty(before.Intersect(await DataKeysAsync()));
    }

    public async Task DefragmentAsync()
    {
        const int Objects = 20, ObjectBytes = 500_000;
        const string Bulk = "namespaces/bulk/configmaps";
        await site.Api.CreateNamespaceAsync("bulk");
        for (int number = 0; number < Objects; number++)
            await site.Api.SendAsync(HttpMethod.Post, Bulk, KubeApiServer.ConfigMap($"b{number}", new('x', ObjectBytes)));
        await site.Api.SendAsync(HttpMethod.Delete, Bulk);
        var before = await _cluster.Members[0].StatusAsync();
        // A watch that is behind a compaction ends, as with Go's etcd, so the API server's cache must have this revision first.
        await site.Api.SendAsync(HttpMethod.Get, Bulk);
        await _cluster.RunAsync($"etcdctl compaction --physical {before.Revision}");
        await _cluster.RunAsync("etcdctl defrag --cluster --command-timeout=10m");
        Assert.InRange((await _cluster.Members[0].StatusAsync()).DatabaseBytes, 1, before.DatabaseBytes - (Objects * ObjectBytes / 2));
    }

    /// <summary>Must come before anything else that issues certificates: a restart, a join, a rotation.</summary>
    public async Task OutliveFirstCertificatesAsync()
    {
        await Wait.UntilAsync(() => DateTime.UtcNow > _firstCertificatesEnd, "the first certificates expire");
        Assert.DoesNotContain(CertificateFiles(site), static file => EndOf(file) < DateTime.UtcNow);
    }

    public async Task RotateCasAsync()
    {
        string before = await IssuerAsync();
        Assert.Contains("the rotation is complete", await _cluster.RunAsync("etcdctl pki rotate"), StringComparison.Ordinal);
        Assert.NotEqual(before, await IssuerAsync());

        Task<string> IssuerAsync() => site.Shell.RunAsync("openssl x509 -in kube/client.pem -noout -issuer");
    }

    public async Task RestartMembersAsync()
    {
        foreach (Member member in _cluster.Members)
        {
            await _cluster.RepeatAsync($"etcdctl member ok-to-stop {member.Name}");
            await Task.Run(member.Stop);
            member.Launch();
            await member.WaitUntilItVotesAsync();
        }
    }

    /// <summary>The new machine gets the old one's address, because the API server reads its endpoints only once.</summary>
    public async Task ExchangeMachineAsync()
    {
        Member stays = _cluster.Members[0], leaves = _cluster.Members[1];
        await _cluster.RunAsync($"etcdctl move-leader {(await stays.StatusAsync()).Id:x}");
        await _cluster.RunAsync($"etcdctl member remove {(await leaves.StatusAsync()).Id:x}");
        await Task.Run(leaves.WaitForEnd);
        await site.Shell.RunAsync($"mv {leaves.Name} {leaves.Name}.removed");
        await Cluster.JoinAsync(leaves, await _cluster.RunAsync($"etcdctl member invite {leaves.Name}"));
    }

    private static IEnumerable<string> CertificateFiles(Site site) => site.Cluster.Members
        .SelectMany(static member => new[] { "ssl/server.pem", "ssl/peer.pem", "client/client.pem" }.Select(member.PathOf))
        .Append(site.Shell.PathOf("kube/client.pem"));

    private static DateTime EndOf(string file)
    {
        using X509Certificate2 certificate = X509CertificateLoader.LoadCertificateFromFile(file);
        return certificate.NotAfter.ToUniversalTime();
    }

    private async Task<string[]> DataKeysAsync()
    {
        string[] keys = [.. DataKey().Matches(await _cluster.RunAsync("etcdctl encryption status --wait")).Select(static key => key.Value)];
        Assert.Equal(_cluster.Members.Count, keys.Length);
        return keys;
    }

    [GeneratedRegex("data key +[0-9a-f]{16}")]
    private static partial Regex DataKey();

    public async Task DrillAsync()
    {
        using var drill = new Member(site.Shell, "drill", "127.0.0.19");
        await drill.SetUpAsync("init", $"--from {Cluster.ArchiveUrl} --encryption-key '{site.EncryptionKey}' --copy");
        Assert.NotEmpty(await site.Shell.RunAsync(drill.AsRoot("etcdctl get /registry/namespaces/default --keys-only")));
        await site.Shell.RunAsync(drill.AsRoot("etcdctl del --prefix /registry/"));
        await Task.Run(drill.Stop);
        Directory.Delete(drill.PathOf(""), recursive: true);
    }
}
