using Etcd.TestKit;
using Etcd.TestKit.Processes;
using static Setup.Machines;

namespace Setup.Sealing;

/// <summary>Members with <c>--seal-keys</c> (docs/secure/sealed-keys.md).</summary>
public sealed class SealedKeysTests : IDisposable
{
    private const string Digests = "sha256sum ?/*/*-key.pem ?/data/audit/signing.key";

    private readonly Machines _site = new();

    public void Dispose() => _site.Dispose();

    [Fact]
    public async Task RunningCluster_IsSealed_AndARotationEndsTheOldCopies()
    {
        string[] names = ["a", "b", "c"];
        await _site.InitAsync("a", 1, "$KEY");
        for (int host = 2; host <= 3; host++)
        {
            await _site.RunAsync(Join(names[host - 1], host));
            await _site.StartAsync(names[host - 1]);
            await _site.UntilVotersAsync(host);
        }
        const string PublicKeys = "for f in ?/ssl/server.pem ?/ssl/peer.pem ?/client/client.pem; do openssl x509 -in $f -pubkey; done"
            + " | sed -n '/BEGIN PUBLIC/{n;p}'";
        await _site.RunAsync($"{PublicKeys} >before");

        foreach (string name in names)
            await SealAsync(name);
        await RequireSealedAsync();
        await _site.RunAsync($"{PublicKeys} | cmp - before && cat a.log", "stay valid", "pki rotate");
        await _site.FailAsync(As("a", "doctor --security"), $"deleted blocks ({_site.PathOf("a/ca/ca-key.pem")}");
        await _site.RunAsync($"{As("a", "pki rotate")} && {As("a", "pki retire")}");
        foreach (string name in names)
        {
            await _site.RestartAsync(name);
            await _site.UntilAsync($"{As(name, "endpoint health --cluster")} && echo all", "all\n");
        }

        await _site.RunAsync($"echo keys=$({PublicKeys} | sort -u - before | wc -l)", "keys=18");
        await _site.FailAsync(As("a", "doctor --security"), $"deleted blocks ({_site.PathOf("a/data/audit/signing.key")})");
        await RequireSealedAsync();
    }

    [Fact]
    public async Task Unsealing_NeedsAnExplicitFalse_AndGivesTheSameFilesBack()
    {
        await _site.InitAsync("a", 1, "$KEY");
        await _site.RunAsync("(umask 077; openssl rand 32 >a/ssl/jwt-key.pem); "
            + $"echo \"auth-token: jwt,sign-method=HS256,priv-key=$PWD/a/ssl/jwt-key.pem\" >>a/etcd.yaml; {Digests} >before");
        await SealAsync("a");
        await RequireSealedAsync();
        await _site.RestartAsync("a");
        await _site.RunAsync("grep -q SEALED a/ssl/jwt-key.pem && etcd check --config-file a/etcd.yaml");

        await _site.RunAsync("sed -i /^seal-keys/d a/etcd.yaml");
        await _site.UntilAsync(As("a", "doctor"), "could not start again");
        await _site.StopAsync("a");
        await _site.FailAsync("etcd --config-file a/etcd.yaml", "--seal-keys is not set");
        await _site.FailAsync("etcdutl decrypt --data-dir a/data $KEY", "--seal-keys=false");
        await _site.RunAsync("echo 'seal-keys: false' >>a/etcd.yaml");
        await _site.StartAsync("a");

        await _site.RunAsync($"{Digests} | cmp - before && ! grep -r SEALED a && test -z \"$(ls $RUNTIME_DIRECTORY)\"");
    }

    [Fact]
    public async Task FirstStart_WithAWrongKey_SealsNothingUnderIt()
    {
        await _site.InitAsync("a", 1, "$KEY");
        await _site.StopAsync("a");
        await _site.RunAsync("mv key right; openssl rand -hex 32 >key; echo 'seal-keys: true' >>a/etcd.yaml");

        await _site.FailAsync("etcd --config-file a/etcd.yaml", "wrong encryption key");

        await _site.RunAsync("mv right key");
        await _site.StartAsync("a");
        await RequireSealedAsync();
    }

    [Fact]
    public async Task Join_WithoutTheRightKey_WritesNoKey_AndCanBeRepeated()
    {
        const string JoinB = "etcd join --name b --address $NET.2 --dir b --token-file token --encryption-key file:own";
        await _site.FailAsync("etcd init --name a --address $NET.1 --dir a --seal-keys", "--encryption-key");
        await _site.InitAsync("a", 1, "$KEY --seal-keys");
        string invite = $"{As("a", "member invite b")} | grep -o 'etcd1-.*' >token";

        await _site.RunAsync($"{invite}; ! {JoinB}", "does not exist", "its learner was removed");
        // The pipe holds the command when its learner has been added, and there it gets a signal.
        await _site.RunAsync(
            $"{invite}; mkfifo -m 600 own; {JoinB} & exec 3>own; kill $!; sleep 1; exec 3>&-; rm own; ! wait $!",
            "its learner was removed");
        await _site.RunAsync($"{invite}; openssl rand -hex 32 >own; ! {JoinB} && ! grep -r 'KEY-----' b", "wrong encryption key");
        await _site.RunAsync($"{As("a", "member list")} | wc -l | grep -x 1");
        await _site.RunAsync($"{invite}; cp key own; {JoinB} && {JoinB} --if-needed", "Start it", "Unchanged");
        await _site.FailAsync(As("b", "get k"), "root's key is sealed");

        await _site.StartAsync("b");
        await RequireSealedAsync();
    }

    [Fact]
    public async Task Join_OverFilesThatALostKeyHasSealed_ReplacesThem()
    {
        await _site.InitAsync("a", 1, "$KEY --seal-keys");
        await _site.RunAsync(Join("b", 2));
        await _site.RunAsync($"openssl rand -hex 32 >key; {As("a", "member replace b")}");
        await _site.RunAsync(As("a", "encryption rotate"), "a: done");

        await _site.RunAsync(Join("b", 2), "Start it");

        await _site.StartAsync("b");
        await RequireSealedAsync();
    }

    [Fact]
    public async Task Join_ToAPartlySealedCluster_SealsAlthoughTheLeaderDoesNot()
    {
        await _site.InitAsync("a", 1, "$KEY");
        await _site.RunAsync($"{Join("b", 2)} --seal-keys");
        await _site.StartAsync("b");
        await _site.UntilVotersAsync(2);

        await _site.RunAsync($"etcd join --name c --address $NET.3 --dir c $( {As("b", "member invite c")} | grep -o 'etcd1-.*')");

        await _site.RunAsync("! grep -r 'PRIVATE KEY' c && sed -i 9d c/client/client-key.sealed");
        await _site.FailAsync("etcd check --config-file c/etcd.yaml", "client-key.sealed", "delete it");
    }

    [Fact]
    public async Task RootsKey_ThatCannotBePutIntoMemory_IsReportedByDoctor()
    {
        await _site.InitAsync("a", 1, "$KEY --seal-keys");
        await _site.RunAsync("cp a/client/client-key.pem copy.pem; rm a/client/client-key.pem; mkdir a/client/client-key.pem");
        await _site.RunAsync("echo \"export ETCDCTL_KEY=$PWD/copy.pem\" >>a/etcdctl.env");

        await _site.RestartAsync("a");

        await _site.UntilAsync(As("a", "doctor"), "cannot put root's key into memory");
    }

    [Fact]
    public Task Check_OfATokenKeyInAPipe_ReadsIt() =>
        _site.FailAsync("echo junk | etcd check -- --auth-token jwt,sign-method=RS256,priv-key=/dev/stdin", "PEM");

    [Fact]
    public async Task LostKey_IsReplacedWhileItRuns_OrWithTheRecoveryKey_AndTheArchiveNeedsOneKey()
    {
        await _site.RunAsync("openssl genrsa -out recovery.pem 3072 && openssl pkey -in recovery.pem -pubout -out public.pem");
        await _site.InitAsync("a", 1, "$KEY --seal-keys --encryption-recovery-key file:public.pem --archive-url $URL");
        await _site.RunAsync($"{As("a", "client add app --prefix /app/ --allow-plain-key")} && {As("app", "put /app/k kept")}");
        await _site.UntilAsync(As("a", "archive status"), "status   healthy");

        await _site.RunAsync($"openssl rand -hex 32 >key; {As("a", "encryption rotate")}", "a: done");
        await _site.RunAsync($"etcdutl archive export $URL $KEY newest.db && {As("app", "put /app/later 1")}");
        await _site.UntilAsync("etcdutl audit search a/log --prefix /app/ $KEY", "put /app/later");
        await _site.IncompleteAsync("etcdutl audit search a/log --prefix /app/ $KEY", "were not searched: wrong encryption key");
        await _site.RestartAsync("a");
        await _site.StopAsync("a");
        await _site.RunAsync("openssl rand -hex 32 >key; ! etcd check --config-file a/etcd.yaml", "wrong encryption key");
        await _site.RunAsync("sed \"s|^encryption-key.*|encryption-key: file:key,file:recovery.pem|\" a/etcd.yaml >once.yaml");
        await _site.StartAsync("a", "etcd --config-file once.yaml");
        await RequireSealedAsync();
        await _site.RestartAsync("a");
        await _site.StopAsync("a");

        await _site.IncompleteAsync(
            "etcdutl restore newest.db --config-file a/etcd.yaml --encryption-key file:recovery.pem --copy --discard-later-writes",
            "the member would not start");

        await _site.RunAsync("rm -r a");
        await _site.InitAsync("a", 1, "--from $URL $KEY,file:recovery.pem");
        await _site.RunAsync($"! grep -r 'PRIVATE KEY' a && {As("app", "get /app/k")}", "kept");
    }

    [Fact]
    public async Task SealedCopyOfTheCas_StaysSealedInARestore_AndCheckFindsItsDamage()
    {
        await _site.InitAsync("a", 1, "$KEY --seal-keys");
        await _site.RunAsync($"{As("a", "snapshot save s.db")} && mkdir -p a/b/c/d/e && echo store >a/b/c/d/e/root.p12");
        await _site.FailAsync(As("a", "doctor --security"), $"other keys ({_site.PathOf("a/b/c/d/e/root.p12")})");
        await _site.StopAsync("a");

        await _site.RunAsync("etcd init --name n --address $NET.1 --dir n --from s.db --ca-from a/ca $KEY && ! grep -r 'PRIVATE KEY' n");

        await _site.RunAsync("sed -i 3d n/ca/ca-key.pem; ! etcd check --config-file n/etcd.yaml", "altered or cut off");
    }

    [Fact]
    public async Task PlainKey_BesideASealedMember_NeedsTheFlag_AndFailsTheCheckUntilThePrintedCommandHasRun()
    {
        await _site.InitAsync("a", 1, "$KEY --seal-keys");
        foreach (string command in (string[])["client add app --prefix /app/ --out app", "pki up --members m=127.0.0.1 --out app"])
        {
            await _site.RunAsync($"rm -rf app && ! {As("a", command)} && test ! -e app", "nothing was changed", "--allow-plain-key");
            string said = await _site.RunAsync(As("a", $"{command} --allow-plain-key"), "plain private key");
            await _site.FailAsync(As("a", "doctor --security"), $"other keys ({_site.PathOf("app")}/");
            await _site.RunAsync(said.Split('\n').Single(static line => line.StartsWith("  shred", StringComparison.Ordinal)));
            await _site.RunAsync($"! grep -r 'PRIVATE KEY' app && ! {As("a", "doctor --security")} | grep 'other keys'");
        }
        foreach (string command in (string[])["pki init --passphrase=", "pki new-cert h --passphrase=", "pki rotate --out app --stage 1"])
            await _site.FailAsync(As("a", command), "--allow-plain-key");
        await _site.RunAsync(As("a", "client add app --prefix /more/ --no-key"));
        await _site.RunAsync(As("a", "client add app --out $RUNTIME_DIRECTORY/new/app"));
    }

    [Fact]
    public async Task SealedVault_DelaysOnlyAStart()
    {
        using RealVault vault = await _site.StartVaultAsync();
        await _site.RunAsync("$VAULT secrets enable transit && $VAULT write -f transit/keys/etcd");
        await _site.InitAsync("a", 1, "--encryption-key vault:transit/etcd --seal-keys");
        await _site.FailAsync(As("a", "doctor --security"), "VAULT_TOKEN in its settings");

        await _site.RunAsync($"$VAULT operator seal && {As("a", "pki rotate")} && {As("a", "put k v")}", "the rotation is complete");
        await _site.StopAsync("a");
        Task start = _site.StartAsync("a");
        await _site.UntilAsync("cat a.log", "waiting for the encryption key");
        await _site.RunAsync($"$VAULT operator unseal {vault.UnsealKey}");

        await start;
        await RequireSealedAsync();
    }

    [Fact]
    public async Task Token_Seals()
    {
        RealTool.Require("softhsm2-util", "softhsm2");
        _site.Variables["SOFTHSM2_CONF"] = _site.PathOf("hsm.conf");
        await _site.RunAsync("""
            set -e; mkdir tokens; echo "directories.tokendir = $PWD/tokens" >hsm.conf; echo 123456 >pin
            printf %s "$(openssl rand -hex 16)" >aes # The import cuts a key at its first line feed or zero byte.
            softhsm2-util --init-token --free --label t --so-pin 123456 --pin 123456
            softhsm2-util --import aes --aes --token t --label k --id 01 --pin 123456
            """);

        await _site.InitAsync(
            "a", 1, "--seal-keys --encryption-key 'pkcs11:token=t;object=k?module-path=/usr/lib/softhsm/libsofthsm2.so&pin-source=pin'");

        await _site.FailAsync(As("a", "doctor --security"), $"sealed keys ({_site.PathOf("pin")})");
        await RequireSealedAsync();
    }

    private async Task SealAsync(string name)
    {
        await _site.RunAsync($"echo 'seal-keys: true' >>{name}/etcd.yaml");
        await _site.RestartAsync(name);
    }

    private Task<string> RequireSealedAsync() => _site.RunAsync($"{As("a", "encryption status --wait")} && ! grep -r 'PRIVATE KEY' ?/");
}
