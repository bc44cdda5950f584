using static Setup.Machines;

namespace Setup;

/// <summary><c>etcd init --from</c> with an encrypted archive.</summary>
public sealed class WorstNightTests
{
    private const string Restore = "etcd init --name a --address $NET.1 --dir a --from $URL";

    [Fact]
    public async Task AllIsLost_TheArchiveAndTheKey_BringBackDataClientsAndSettings()
    {
        using var site = new Machines();
        await site.RunAsync("openssl genrsa -out recovery.pem 4096 && openssl pkey -in recovery.pem -pubout -out public.pem");
        await site.RunAsync("mkdir a && echo 'max-txn-ops: 500' >a/etcd.yaml");
        await site.InitAsync("a", 1, "--archive-url $URL $KEY --encryption-recovery-key file:public.pem");
        await site.UntilAsync(As("a", "archive status"), "takes about");
        await site.RunAsync($"{As("a", "client add app --prefix /app/ --quota-keys 9")} && {As("a", "client add gone --prefix /app/")}");
        await site.RunAsync($"{As("a", "user add plain --no-password")} && {As("app", "put /app/k early")}");
        await ChangeClientsAndCasAsync(site);
        await site.FailAsync("etcd init --name x --address $NET.9 --dir x --from $URL $KEY", "seems to be alive", "--copy");
        await site.FailAsync("etcd init --name x --address $NET.9 --dir x --from $URL $KEY --force", "it still writes");
        await site.RunAsync(As("a", "archive status"), "in the archive, encrypted");
        await site.StopAsync("a");
        await site.RunAsync("mv a/client old-root && rm -r a public.pem && openssl rand -hex 32 >other");

        await site.FailAsync(Restore, "no key was given");
        await site.FailAsync($"{Restore} --encryption-key file:other", "wrong encryption key");
        await site.FailAsync($"{Restore} --encryption-key file:recovery.pem", "a key for daily use");
        Assert.Empty(Directory.GetFileSystemEntries(site.PathOf("a")));
        await RestoreTwoMembersAsync(site);
        // This one fails after it has reserved the archive.
        await site.RunAsync("mkdir y && touch y/shared");
        await site.FailAsync("etcd init --name y --address $NET.8 --dir y --from $URL $KEY", "y/shared");
        await site.RunAsync($"{Restore} $KEY", "Restored revision 3 ", "the backup has no --other-names");
        await site.FailAsync("etcd init --name x --address $NET.9 --dir x --from $URL $KEY", "already been restored");
        await site.FailAsync($"{Restore} $KEY", "does not overwrite");
        // As a kill just before the end leaves it.
        await site.RunAsync("sed -i 's/stage running/stage preparing/' a/ssl/member.state");
        await site.InitAsync(
            "a", 1, "--from $URL --encryption-key file:other,file:recovery.pem --rev 2",
            "still removed: gone, plain", "for: late", "old data");

        await site.RunAsync(As("app", "get /app/k"), "early");
        await site.RunAsync(As("a", "client list"), "quota of 9 keys");
        await site.FailAsync(As("a", "user get gone"), "not found");
        await site.FailAsync("etcdctl --endpoints https://$NET.1:2379 --cacert app/ca.pem --cert old-root/client.pem "
            + "--key old-root/client-key.pem get k", "certificate");
        await site.FailAsync(As("a", "doctor"), "runs with the private recovery key");
        await site.UntilAsync(As("a", "encryption status"), "done");
        await site.RunAsync(Join("b", 2), "Start it");
        await site.StartAsync("b");
        await site.RunAsync("cat b/etcd.yaml", "max-txn-ops: 500", "/other'\n", "b/shared/encryption-recovery-key");
        await site.UntilAsync(As("b", "archive status"), "proof    passed");
        await site.UntilAsync(As("b", "archive status"), "in timeline 1 needs aes256:");
        string status = await site.FailAsync(As("b", "archive status"), "timeline 2\n", "gaps     none", "only a recovery key restores");
        Assert.Matches("^problem  b: wrong encryption key", Assert.Single(status.Split('\n'), IsProblem));
        await site.FailAsync("etcdutl archive verify $URL --encryption-key file:other", "replayed the newest", "wrong encryption key");
    }

    private static bool IsProblem(string line) => line.StartsWith("problem", StringComparison.Ordinal);

    private static async Task RestoreTwoMembersAsync(Machines site)
    {
        const string First = "etcdutl restore $URL $KEY --rev 2 --data-dir p --name p --initial-cluster p=http://p:1,q=http://q:1";
        static string ClusterIn(string report) =>
            report.Split('\n').Single(static line => line.StartsWith("  cluster ", StringComparison.Ordinal));

        string first = await site.RunAsync($"{First} | tee report", "still removed: gone, plain");
        string second = await site.RunAsync("grep -e --point report | sh", "still removed: gone, plain");
        string revived = await site.RunAsync($"{First} --revive-clients", "gone");
        Assert.DoesNotContain("still removed", revived, StringComparison.Ordinal);

        Assert.Equal(ClusterIn(first), ClusterIn(second));
        Assert.NotEqual(ClusterIn(first), ClusterIn(revived));
    }

    private static async Task ChangeClientsAndCasAsync(Machines site)
    {
        await site.RunAsync($"{As("a", "client remove gone")} && {As("a", "user delete plain")}");
        await site.RunAsync(As("a", "pki rotate --skip-clients"));
        await site.RunAsync($"rm -r app && {As("a", "client add app")} && {As("a", "client add late --prefix /late/")}");
        await site.RunAsync(As("app", "put /app/k late"));
    }
}
