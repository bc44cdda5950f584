using System.Text;
using System.Text.Json.Nodes;
using Etcd.TestKit;
using Etcd.TestKit.Processes;

namespace RoutineOperations;

/// <summary>Compares what the clients were told with the watch, the members, the audit logs and the archive.</summary>
internal sealed class YearEnd(Site site, Ledger ledger)
{
    private const string AuditLogs = "*/log/audit*.log";

    private readonly Cluster _cluster = site.Cluster;

    public Task CheckWatchAsync() => Wait.UntilAsync(() =>
        Task.FromResult(ledger.FaultsOfWatch() is [_, ..] faults ? $"the watch: {string.Join(", ", faults.Take(10))}" : null));

    /// <summary>Asks each member, because the API server could respond from its cache.</summary>
    public async Task CheckMembersAsync()
    {
        foreach (Member member in _cluster.Members)
        {
            JsonNode range = JsonNode.Parse(await site.Shell.RunAsync(member.Alone($"etcdctl get --prefix {Load.KeyPrefix} -w json")))!;
            Assert.Empty(ledger.FaultsOfStore(range["kvs"]!.AsArray().ToDictionary(
                static pair => Decode(pair!["key"])[Load.KeyPrefix.Length..], static pair => Decode(pair!["value"]))));
        }

        static string Decode(JsonNode? bytes) => Encoding.Latin1.GetString(Convert.FromBase64String((string)bytes!));
    }

    public async Task CheckAuditLogsAsync()
    {
        // The year's crashes and its restore leave lines that no signature covers, and gaps.
        const string OrIncomplete = "|| [ $? = 3 ]";
        await site.Shell.RunAsync($"etcdutl audit verify {AuditLogs} --archive-url {Cluster.ArchiveUrl} {OrIncomplete}");
        string lines = await site.Shell.RunAsync(
            $"etcdutl audit search {AuditLogs} --user kube --prefix {Load.KeyPrefix} --limit 0 -w json {OrIncomplete}");
        Assert.Empty(ledger.Names.Select(static name => Load.KeyPrefix + name).Except(lines.Split('"')));
    }

    public async Task CheckArchiveAsync()
    {
        await _cluster.RepeatAsync("etcdctl archive status");
        await site.Shell.RunAsync($"etcdutl archive verify {Cluster.ArchiveUrl} --encryption-key '{site.EncryptionKey}'");
    }

    /// <summary>Loses all data, and restores it. That ends every watch by design, so it comes after the year.</summary>
    public async Task RestoreAsync()
    {
        long revision = (await _cluster.Members[0].StatusAsync()).Revision;
        // Succeeds once the archive has the last write.
        await site.Shell.RepeatAsync(
            $"etcdutl archive export {Cluster.ArchiveUrl} last.db --rev {revision} --encryption-key file:recovery.pem");
        foreach (Member member in _cluster.Members)
        {
            await Task.Run(member.Stop);
            Directory.Delete(member.PathOf("data/member"), recursive: true);
        }
        string printed = await site.Shell.RunAsync($"etcdutl restore {Cluster.ArchiveUrl} --config-file a/etcd.yaml");
        string forOthers = printed.Split('\n').Single(static line => line.StartsWith("  etcdutl restore", StringComparison.Ordinal));
        foreach (Member member in _cluster.Members.Skip(1))
            await site.Shell.RunAsync(forOthers.Replace("a/etcd.yaml", $"{member.Name}/etcd.yaml", StringComparison.Ordinal));
        foreach (Member member in _cluster.Members)
            member.Launch();
        await _cluster.WaitUntilHealthyAsync();
        await site.Api.RepeatAsync(HttpMethod.Post, "namespaces/default/configmaps", KubeApiServer.ConfigMap("new-year", "restored"));
    }

    /// <summary>Only the bucket and Vault are left. The API server keeps running, with the files that it has.</summary>
    public async Task LoseEverythingAsync()
    {
        long revision = (await _cluster.Members[0].StatusAsync()).Revision;
        await _cluster.RepeatAsync($"etcdutl archive export {Cluster.ArchiveUrl} new-year.db --rev {revision}");
        foreach (Member member in _cluster.Members)
        {
            member.Kill();
            Directory.Delete(member.PathOf(""), recursive: true);
        }
        File.Delete(site.Shell.PathOf("recovery-public.pem"));

        await _cluster.SetUpAsync($"--from {Cluster.ArchiveUrl} --encryption-key '{site.EncryptionKey}'");

        await _cluster.WaitUntilHealthyAsync();
        await site.Api.RepeatAsync(HttpMethod.Get, "namespaces/default/configmaps/new-year");
        await site.Api.RepeatAsync(HttpMethod.Post, "namespaces/default/configmaps", KubeApiServer.ConfigMap("morning", "restored"));
    }
}
