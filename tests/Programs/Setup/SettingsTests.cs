using static Setup.Machines;

namespace Setup;

public sealed class SettingsTests
{
    [Fact]
    public async Task Init_WithAKeyAndAnArchiveThatDoNotWork_ListsThemAndKeepsTheVariables()
    {
        using var site = new Machines();

        string said = await site.IncompleteAsync(
            "VAULT_ADDR=https://$NET.7:8200 VAULT_TOKEN=secret AWS_REGION=unused etcd init --name a --address $NET.1 --dir a "
                + "--encryption-key vault:transit/etcd --archive-url $URL/missing",
            "not ready to start", ":8200", "archive/missing", "gets VAULT_ADDR, VAULT_TOKEN from");

        Assert.DoesNotContain("Start it", said, StringComparison.Ordinal);
        Assert.DoesNotContain("secret", said, StringComparison.Ordinal);
        await site.FailAsync("etcd check --config-file a/etcd.yaml", ".7:8200");
        await site.IncompleteAsync(
            "etcd init --name a --address $NET.1 --dir a --if-needed -w json", "\"changed\":false", "\"outcome\":\"incomplete\"");
        await site.RunAsync("sed -i /^encryption-key/d a/etcd.yaml && mkdir archive/missing && etcd check --config-file a/etcd.yaml");
        await site.StartAsync("a");
        await site.RunAsync("etcd check --config-file a/etcd.yaml && mkdir b && echo 'limits-file: /nowhere' >b/etcd.yaml");
        await site.IncompleteAsync("etcd init --name b --address $NET.1 --dir b", "already in use", "/nowhere");
    }

    [Fact]
    public async Task Init_WithABucket_CopiesOnlyThatCloudsVariablesAndMixesNoLogins()
    {
        const string Init = "AWS_REGION=unused AZURE_STORAGE_SERVICE_ENDPOINT=http://$NET.7:1 AZURE_STORAGE_KEY=c2VjcmV0 "
            + "STORAGE_EMULATOR_HOST=$NET.7:2 GOOGLE_APPLICATION_CREDENTIALS=key etcd init --name a --address $NET.1";
        using var site = new Machines();

        await site.IncompleteAsync(
            $"{Init} --dir g --archive-url gs://backups", "gets STORAGE_EMULATOR_HOST, GOOGLE_APPLICATION_CREDENTIALS from");
        await site.RunAsync("cat g/etcd.yaml", $"CREDENTIALS: '{site.PathOf("key")}'");
        await site.RunAsync("mkdir a && printf 'environment:\\n  AZURE_STORAGE_SAS_TOKEN: sig=a\\n' >a/etcd.yaml");
        await site.IncompleteAsync($"{Init} --dir a --archive-url azblob://backups", "gets AZURE_STORAGE_SERVICE_ENDPOINT from");
    }

    [Fact]
    public async Task Join_OnAFormerMember_KeepsTheOperatorsLines()
    {
        using var site = new Machines();
        await site.InitAsync("a", 1, "$KEY");
        await site.IncompleteAsync(
            $"openssl rand -hex 32 >other && {Join("b", 2)} --encryption-key file:other", "wrong encryption key");
        await site.RunAsync("printf '# mine\\nmax-txn-ops: 7\\n' >>b/etcd.yaml");
        await site.RunAsync("""mkdir wal && touch wal/0.wal && echo "wal-dir: $PWD/wal" >>b/etcd.yaml""");
        await site.FailAsync(Join("b", 3), "holds the log of a member");
        File.Delete(site.PathOf("wal/0.wal"));

        await site.RunAsync($"{Join("b", 3)} $KEY", "the old lines stay as comments", "Start it");
        await site.StartAsync("b");

        await site.RunAsync("cat b/etcd.yaml", "# mine\nmax-txn-ops: 7\n", "# listen-peer-urls");
        await site.UntilAsync(As("a", "doctor"), "differ in --max-txn-ops");
    }

    [Fact]
    public async Task LoneMember_GetsOtherNamesAndAnotherAddress()
    {
        const string Names = "openssl x509 -in a/ssl/server.pem -noout -text";
        using var site = new Machines();
        await site.InitAsync("a", 1, "--other-names old.test");
        await site.RunAsync("rm a/ssl/server.pem");
        await site.RestartAsync("a");
        await site.RunAsync(Names, "old.test");

        await site.RunAsync("""sed -i "s/$NET.1:/$NET.2:/g; s/old.test/new.test/; s/^name:.*/name: z/" a/etcd.yaml a/etcdctl.env""");
        await site.RestartAsync("a");
        await site.FailAsync(As("a", "doctor"), "listed under another peer URL");
        await site.RunAsync("""eval "$(grep -o 'etcdctl [^"]*member update[^"]*' a.log | head -n 1)" """);

        Assert.DoesNotContain("old.test", await site.RunAsync(Names, "new.test"), StringComparison.Ordinal);
        await site.RunAsync(As("a", "member list"), ".2:2380", " z,");
    }
}
