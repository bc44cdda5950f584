using Etcd.TestKit;
using static Setup.Machines;

namespace Setup;

public sealed class AdoptTests
{
    private const string OldClient = "etcdctl --endpoints https://$NET.1:2379 --cacert pki/ca.crt --cert pki/app.crt --key pki/app.key";

    /// <summary>One RSA CA for everything, and one certificate for both ports of a member.</summary>
    private const string OneCa = """
        set -e; mkdir pki
        openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=etcd-ca -keyout ca.key -out pki/ca.crt
        for n in 1 2 app; do
          openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=$n -CA pki/ca.crt -CAkey ca.key -keyout pki/$n.key -out pki/$n.crt \
            -addext basicConstraints=CA:false -addext subjectAltName=IP:$NET.1,IP:$NET.2,IP:127.0.0.1,DNS:_balancer.test,URI:spiffe://t/e
        done
        for n in 1 2; do
          for side in ETCD ETCD_PEER; do
            printf '%s\n' ${side}_CERT_FILE=pki/$n.crt ${side}_KEY_FILE=pki/$n.key ${side}_TRUSTED_CA_FILE=pki/ca.crt \
              ${side}_CLIENT_CERT_AUTH=true
          done >m$n.conf
          printf '%s\n' ETCD_NAME=m$n ETCD_INITIAL_CLUSTER=m1=https://$NET.1:2380,m2=https://$NET.2:2380 \
            ETCD_LISTEN_PEER_URLS=https://$NET.$n:2380 ETCD_INITIAL_ADVERTISE_PEER_URLS=https://$NET.$n:2380 \
            ETCD_LISTEN_CLIENT_URLS=https://$NET.$n:2379 ETCD_ADVERTISE_CLIENT_URLS=https://$NET.$n:2379 >>m$n.conf
        done
        """;

    [Fact]
    public async Task ClusterOfGo_IsAdoptedMemberByMember_AndGoesBack()
    {
        const string Adopt = "etcd adopt --ca-key ca.key --env-file";
        string go = RealTool.RequireEtcd35("etcd");
        using var site = new Machines();
        await site.RunAsync(OneCa);
        await site.FailAsync($"{Adopt} m1.conf", "m1 does not respond");
        await Task.WhenAll(site.StartAsync("m1", Start("m1", go)), site.StartAsync("m2", Start("m2", go)));
        await site.RunAsync($"{OldClient} put k from-go");
        await site.RestartAsync("m1", Start("m1"));
        await site.FailAsync($"{Adopt} m1.conf --yes", "still runs on m2");
        await site.RestartAsync("m2", Start("m2"));
        await site.FailAsync("etcd adopt --env-file m1.conf --yes", "the key of the CA \"CN=etcd-ca\" is not in");
        await site.FailAsync($"{Adopt} m1.conf --yes --dir pki", "does not overwrite");
        string files = await site.RunAsync("ls pki; cat pki/*.* m1.conf");
        await site.RunAsync($"{Adopt} m1.conf", "for clients and peers", "Nothing was changed");
        Assert.Equal(files, await site.RunAsync("ls pki; cat pki/*.* m1.conf"));

        foreach (string name in new[] { "m1", "m2" })
        {
            await site.RunAsync($"{Adopt} {name}.conf --yes -w json", "balancer.test", "\"changed\":true", "\"managed\":true");
            await site.RestartAsync(name, Start(name));
            await site.RunAsync($"{OldClient} get k", "from-go");
        }
        await site.RunAsync("openssl x509 -in pki/managed-m1/ssl/server.pem -text", "_balancer.test", "spiffe://t/e");
        await site.RunAsync(Join("m3", 3, inviter: "pki/managed-m1"), "Start it");
        Assert.DoesNotContain("v2:", await site.RunAsync("cat m3/etcd.yaml", "auto-compaction-retention: '0'"), StringComparison.Ordinal);
        await site.StartAsync("m3");
        await site.UntilAsync(As("m3", "endpoint health --cluster"), ".3:2379 is healthy");

        // Authentication is off, and each of these would lead an ordinary client to the CA's key.
        string[] forRoot =
        [
            "member invite m4", "member replace m3", "member add m4 --learner --peer-urls https://$NET.4:2380", "pki rotate",
            "member update 1 --peer-urls https://$NET.4:2380", "user add app --no-password", "role add app", "auth enable",
        ];
        await site.StopAsync("m3");
        foreach (string command in forRoot)
            await site.FailAsync($"{OldClient} {command}", "needs a certificate with the common name root");
        await site.UntilAsync(As("pki/managed-m1", "member replace m3"), "etcd join --name m3");
        await site.UntilAsync(As("pki/managed-m1", "member add m4 --learner --peer-urls https://$NET.4:2380"), "added");
        await site.RunAsync($"{OldClient} member remove $({OldClient} member list | grep unstarted | cut -d, -f1)", "never started");

        await File.WriteAllTextAsync(site.PathOf("m1.service"), $"""
            [Service]
            ExecStart=/usr/bin/etcd
            WorkingDirectory={site.PathOf("")}
            EnvironmentFile={site.PathOf("m1.conf")}
            EnvironmentFile={site.PathOf("later.conf")}
            """, TestContext.Current.CancellationToken);
        await site.RunAsync("echo ETCD_CERT_FILE=gone.pem >later.conf");
        await site.FailAsync("etcd adopt --unit ./m1.service --undo --yes", "repeat this command: ETCD_CERT_FILE=/");
        await site.RunAsync(": >later.conf && etcd adopt --unit ./m1.service --undo --yes && cat m1.conf", "# ETCD_MANAGED_DIR");
        await site.RestartAsync("m1", Start("m1", go));
        await site.RunAsync($"{OldClient} put k back");
    }

    [Fact]
    public async Task ClusterOfPkiUp_IsAdoptedThroughItsUnit_AndAfterARotationGoesBackOnlyToTheManagedFiles()
    {
        using var site = new Machines();
        await site.RunAsync("etcdctl pki up --members a=$NET.1 --out . --in-place");
        await site.RunAsync("""printf '[Service]\nExecStart=/usr/bin/etcd --config-file %s/a/etcd.yaml\n' "$PWD" >my.service""");
        await site.StartAsync("a");

        await site.RunAsync("etcd adopt --unit ./my.service --ca-key ca --dir managed --yes", "systemctl restart my");
        await site.RestartAsync("a");
        await site.RunAsync(As("managed", "pki rotate"));

        await site.RunAsync("cat my.service.d/adopted.conf", "ReadWritePaths=");
        await site.RunAsync(As("managed", "put k v"));
        await site.FailAsync("etcd adopt --unit ./my.service --undo --yes", "the CAs have been rotated", "managed/ssl/peer.pem");
    }

    [Fact]
    public async Task Member_AdoptedWithSealKeys_GetsNoPlainCopies_AndUnsealsBeforeItGoesBack()
    {
        const string Adopt = "etcd adopt --config-file a/etcd.yaml --yes", Seal = $"{Adopt} --ca-key ca --dir managed --seal-keys";
        using var site = new Machines();
        await site.RunAsync("etcdctl pki up --members a=$NET.1 --out . --in-place");
        await site.StartAsync("a");
        await site.FailAsync(Seal, "--encryption-key");

        await site.RunAsync($"echo encryption-key: file:$PWD/key >>a/etcd.yaml; {Seal} && ! grep -r 'PRIVATE KEY' managed", "stay plain");
        await site.RestartAsync("a");
        await site.RunAsync(As("managed", "put k v"));

        await site.FailAsync($"{Adopt} --undo", "set seal-keys to false");
        await site.RunAsync("sed -i 's/^seal-keys.*/seal-keys: false/' a/etcd.yaml");
        await site.RestartAsync("a");
        await site.RunAsync($"{Adopt} --undo && ! grep ^seal-keys a/etcd.yaml");
    }

    [Fact]
    public async Task Ca_WithNameConstraints_IsRejected()
    {
        using var site = new Machines();
        await site.RunAsync(OneCa.Replace("etcd-ca", "etcd-ca -addext 'nameConstraints=permitted;DNS:test'", StringComparison.Ordinal));

        await site.FailAsync("etcd adopt --ca-key ca.key --env-file m1.conf --yes", "has name constraints");
    }

    [Fact]
    public async Task Ca_OfVersion1_IsAdoptedAndReplaced()
    {
        // OpenSSL 3.2 writes version 3 unless it is told otherwise, and earlier ones do not know the flag.
        const string Version1 = """
            openssl req -x509 -new -config /dev/null $(openssl req -help 2>&1 | grep -o -e -x509v1) \
              -key ca.key -subj /CN=etcd-ca -out pki/ca.crt
            openssl x509 -in pki/ca.crt -text | grep 'Version: 1' && sed -i s/,m2=.*// m1.conf
            """;
        using var site = new Machines();
        await site.RunAsync($"{OneCa}\n{Version1}");
        await site.StartAsync("m1", Start("m1"));

        await site.RunAsync("etcd adopt --ca-key ca.key --env-file m1.conf --yes");
        await site.RestartAsync("m1", Start("m1"));
        await site.RunAsync(As("pki/managed-m1", "pki rotate"), "is complete");

        await site.RunAsync(
            "curl -sSf --cacert pki/ca.crt --cert pki/managed-m1/client/client.pem --key pki/managed-m1/client/client-key.pem "
                + "https://$NET.1:2379/version");
    }

    private static string Start(string name, string program = "etcd") => $"sh -ac '. ./{name}.conf; exec {program}'";
}
