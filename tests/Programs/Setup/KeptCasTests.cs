using static Setup.Machines;

namespace Setup;

/// <summary><c>etcd init --from</c> with a backup that has no private key.</summary>
public sealed class KeptCasTests
{
    [Fact]
    public async Task PlainArchiveOrSnapshot_NeedsTheLastCopyOfTheCas()
    {
        const string Restore = "etcd init --name a --address $NET.1 --dir a --from";
        using var site = new Machines();
        await site.InitAsync("a", 1, "--archive-url $URL");
        await site.RunAsync($"cp -r a/ca stale && {As("a", "pki rotate")} && cp -r a/ca kept");
        await site.RunAsync($"{As("a", "client add app --prefix /app/")} && {As("app", "put /app/k kept")}");
        await site.UntilAsync(As("a", "archive status"), "keep a copy of --ca-dir");
        await site.UntilAsync(As("a", "doctor"), "whether you have a copy of the CAs");
        await site.RunAsync(As("a", "snapshot save snapshot.db"));
        await site.StopAsync("a");
        await site.RunAsync("rm -r a");

        await site.FailAsync($"{Restore} $URL", "has no CAs, because it is not encrypted", "--ca-from");
        await site.FailAsync($"{Restore} $URL --ca-from stale", "before a rotation");
        await site.FailAsync($"{Restore} $URL --ca-from app", "ca-key.pem");
        await site.FailAsync($"{Restore} snapshot.db", "a snapshot has no CAs");
        await site.FailAsync($"{Restore} snapshot.db --at 14:00", "only one moment");
        foreach (string source in new[] { "$URL", "snapshot.db" })
        {
            await site.InitAsync("a", 1, $"--from {source} --ca-from kept");
            await site.RunAsync(As("app", "get /app/k"), "kept");
            await site.StopAsync("a");
            await site.RunAsync("rm -r a");
        }

        await site.RunAsync("rm -r archive/*/setup && etcdutl archive verify $URL", "are not in the archive");
        await site.FailAsync($"{Restore} $URL", "ran an earlier release", "--new-cas");
        await site.InitAsync("a", 1, "--from $URL --new-cas");
        await site.FailAsync(As("a", "client add app"), "the files of another cluster");
        await site.RunAsync($"rm -r app && {As("a", "client add app")} && {As("app", "get /app/k")}", "kept");
    }
}
