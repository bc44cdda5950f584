using System.Diagnostics;
using Etcd.TestKit;
using static Setup.Machines;

namespace Setup;

/// <summary>Clusters with ML-DSA (docs/secure/pki.md#post-quantum-certificates). Our programs load OpenSSL 3.5.</summary>
public sealed class PostQuantumTests : IDisposable
{
    private const string ToMlDsa = "--peers --key-type ml-dsa-65", OldOpenSsl = "env -u LD_LIBRARY_PATH";
    private const string Rotate = "etcdctl pki rotate --out s --command-timeout 2s";

    private static readonly string[] s_names = ["a", "b", "c"];

    private readonly Machines _site = new();

    public PostQuantumTests()
    {
        _site.Variables["OPENSSL"] = RealTool.RequireFromConda("openssl", "openssl-pq");
        _site.Variables["LD_LIBRARY_PATH"] = Path.GetFullPath("../../lib", _site.Variables["OPENSSL"]);
        _site.Variables["GO_ETCDCTL"] = RealTool.RequireEtcd35("etcdctl");
    }

    public void Dispose() => _site.Dispose();

    [Fact]
    public async Task ThreeMembers_MoveTheirPeersToMlDsaAndBack_UnderAGoClientThatWrites()
    {
        await _site.InitAsync("a", 1, "");
        await JoinAsync("b", 2);
        await JoinAsync("c", 3);
        string add = $"{As("a", "client add app --prefix / --out app")} >/dev/null";
        const string Digest = "cat app/*.pem ?/client/*.pem ?/ssl/server*.pem | sha256sum";
        string files = await _site.RunAsync($"{add} && {Digest}");
        // Each write has a connection of its own, and the watch keeps one.
        File.WriteAllText(_site.PathOf("write.sh"), """
            . ./app/etcdctl.env
            $GO_ETCDCTL watch --prefix --rev 1 / > watched &
            n=0
            until [ -e stop ]; do n=$((n + 1)); $GO_ETCDCTL put /key $n >> written 2>&1 || echo failed >> written; done
            until grep -qx $n watched; do sleep 0.1; done
            kill $!; echo $n > count
            """);
        _site.StartProgram("writer", "bash write.sh");
        await _site.UntilAsync("cat written", "OK");

        TimeSpan there = await RotateAsync("a", ToMlDsa, "mldsa65");
        await _site.RestartAsync("c"); // Its raft connections need handshakes with ML-DSA.
        await _site.RunAsync($"(. ./c/etcdctl.env && ETCDCTL_ENDPOINTS=https://$NET.3:2379 etcdctl get /key)");
        TimeSpan back = await RotateAsync("b", "--peers --key-type ecdsa-256", "ecdsa_secp256r1_sha256");

        await _site.UntilAsync("touch stop; test -s count && echo ended", "ended");
        string[] written = _site.Read("written").Split('\n', StringSplitOptions.RemoveEmptyEntries);
        Assert.All(written, static line => Assert.Equal("OK", line));
        await _site.RunAsync($"echo events=$(grep -c PUT watched).; {Digest}", $"events={written.Length}.", files);
        TestContext.Current.TestOutputHelper!.WriteLine($"{written.Length} writes; to ML-DSA in {there}, back in {back}");
    }

    [Fact]
    public async Task MachineWithoutMlDsa_IsNamed_AndNothingChanges()
    {
        await RequireOldOpenSslAsync();
        await _site.FailAsync($"{OldOpenSsl} etcd init --name a --address $NET.1 --dir a --key-type ml-dsa-65", "OpenSSL 3.5");
        await _site.FailAsync("ls a");
        await _site.InitAsync("a", 1, "");
        await JoinAsync("b", 2, $"{OldOpenSsl} etcd --config-file b/etcd.yaml");
        await _site.FailAsync(As("a", $"pki rotate {ToMlDsa}"), "member b cannot use ML-DSA", "OpenSSL 3.5");
        await _site.RunAsync("cp b/etcd.yaml old.yaml && echo 'tls-max-version: TLS1.2' >> old.yaml");
        await _site.RestartAsync("b", "etcd --config-file old.yaml");
        await _site.FailAsync(As("a", $"pki rotate {ToMlDsa}"), "member b cannot use ML-DSA", "tls-max-version");
        await _site.RestartAsync("b");
        await _site.RunAsync(As("a", "client add app --prefix / --out app"));
        await _site.FailAsync(As("a", "pki rotate --key-type ml-dsa-65"), "kube-apiserver", "the clients app", "--force");
        await _site.FailAsync("ls ?/ca/rotation.pem");

        await _site.RunAsync($"{As("a", $"pki rotate {ToMlDsa}")} && {As("a", "member invite c")} | grep -o 'etcd1-.*' > token");
        const string JoinC = "etcd join --name c --address $NET.3 --dir c --token-file token";
        await _site.FailAsync($"{OldOpenSsl} {JoinC}", "the cluster uses ML-DSA, and c cannot", "OpenSSL 3.5");
        await _site.RunAsync($"echo members=$( {As("a", "member list")} | wc -l); {JoinC}", "members=2");
        await _site.StartAsync("c");
        await _site.UntilVotersAsync(3);
        await RequireShownAsync("c/ssl/peer", "c/ssl/peer-ca.pem", "$NET.3:2380", "mldsa65");
    }

    [Fact]
    public async Task ClusterOfMlDsa_KeepsItsType_ThroughJoinRotationsAndRestore()
    {
        await _site.InitAsync("a", 1, "--key-type ml-dsa-87 $KEY --seal-keys --archive-url $URL", "kube-apiserver");
        await _site.RunAsync($"{Join("b", 2)} $KEY");
        await _site.StartAsync("b");
        await _site.UntilVotersAsync(2);
        // With the cross-signed CAs, the rotation file grows beyond 64 kB.
        await _site.RunAsync($"for n in 1 2 3; do {As("a", "pki rotate")} || exit; done");
        await _site.RunAsync(As("b", "client add app --prefix / --allow-plain-key"));
        await _site.RunAsync("$OPENSSL pkey -in app/client-key.pem -noout -text | head -1", "ML-DSA-87");
        await _site.RunAsync($"{As("app", "put /key value")} && {As("app", "client renew")} && {As("a", "pki list")}", "client app: ");
        await _site.RunAsync("etcdctl pki check app --endpoint https://$NET.2:2379", "accepts app/client.pem", "ml-dsa-87");
        string report = await _site.RunAsync($"{As("a", "doctor")}; {As("a", "doctor --security")}; true", "two voters", "post-quantum");
        Assert.DoesNotMatch("(?m)^(error|fail|unknown).*(certificate|TLS)", report);

        await _site.UntilAsync(As("a", "archive status"), "status   healthy");
        await Task.WhenAll(_site.StopAsync("a"), _site.StopAsync("b"));
        await _site.RunAsync("rm -r a b");
        await _site.InitAsync("a", 1, "--from $URL $KEY");
        await _site.UntilAsync(As("app", "get /key"), "value");
        await RequireShownAsync("app/client", "app/ca.pem", "$NET.1:2379", "mldsa87");

        await _site.RunAsync($"{As("a", "client remove app")} && {As("a", "pki rotate --key-type ecdsa-256")} && {As("a", "pki retire")}");
        await _site.RestartAsync("a");
        await _site.RunAsync("(. ./a/etcdctl.env && $GO_ETCDCTL get /key)", "value");
    }

    [Fact]
    public async Task Folder_MovesItsPeersAndBack_UnlessAMemberRunsGo()
    {
        const string Up = "etcdctl pki up --members a=$NET.1,b=$NET.2 --out s --in-place", Digest = "cat s/client/* | sha256sum";
        const string Put = "$GO_ETCDCTL --endpoints https://$NET.2:2379 --cacert s/client/ca.pem --cert s/client/client.pem "
            + "--key s/client/client-key.pem put key value";
        string files = await _site.RunAsync($"{Up} >/dev/null && {Digest}");
        await _site.FailAsync($"{Up} --key-type ml-dsa-65", "pki up replaces no CA");
        await Task.WhenAll(
            _site.StartAsync("a", "etcd --config-file s/a/etcd.yaml"),
            _site.StartAsync("b", $"{RealTool.RequireEtcd35("etcd")} --config-file s/b/etcd.yaml"));
        await _site.FailAsync($"{Rotate} --stage 1 {ToMlDsa}", "member b cannot use ML-DSA: it runs Go's etcd");
        await _site.FailAsync("ls s/ca/next*");
        await _site.RestartAsync("b", "etcd --config-file s/b/etcd.yaml");

        (string Flags, string Shown)[] rotations =
            [(ToMlDsa, "mldsa65"), ("--peers", "mldsa65"), ("--peers --key-type ecdsa-256", "ecdsa")];
        foreach ((string flags, string shown) in rotations)
        {
            await _site.RunAsync($"{Rotate} --stage 1 {flags} && {Rotate} --stage 2 && {Rotate} --stage 3 && {Up}");
            await _site.RestartAsync("b", "etcd --config-file s/b/etcd.yaml");
            await RequireShownAsync("s/b/ssl/peer", "s/b/ssl/peer-ca.pem", "$NET.2:2380", shown);
            await _site.RunAsync($"{Put} && {Digest}", files);
        }
    }

    [Theory]
    [InlineData("seed-only")]
    [InlineData("seed-priv")]
    public async Task Check_ReadsTheFilesOfGoAndOfOpenSsl(string form)
    {
        await _site.RunAsync($"""
            mkdir f && cd f && for name in ca client; do
              $OPENSSL genpkey -algorithm ML-DSA-44 -provparam ml-dsa.output_formats={form} -out $name.key || exit; done
            $OPENSSL req -x509 -key ca.key -subj /CN=etcd-ca -days 3650 -out ca.crt
            $OPENSSL req -x509 -key client.key -subj /CN=app -CA ca.crt -CAkey ca.key -days 365 -out client.crt \
              -addext basicConstraints=CA:false -addext extendedKeyUsage=clientAuth
            """);
        await _site.RunAsync("etcdctl pki check f", "client certificate of app", "ml-dsa-44");
        await _site.FailAsync("etcdctl pki check f/client.crt f/ca.key", "is not the key of f/client.crt");
        await RequireOldOpenSslAsync();
        string report = await _site.FailAsync($"{OldOpenSsl} etcdctl pki check f/ca.crt f/client.crt", "OpenSSL 3.5");
        Assert.DoesNotContain("made again", report, StringComparison.Ordinal);
    }

    [Fact]
    public async Task PkiUp_WithMlDsa_ServesBothPorts()
    {
        await _site.RunAsync("etcdctl pki up --members a=$NET.1 --out s --in-place --key-type ml-dsa-44", "kube-apiserver");
        await _site.StartAsync("a", "etcd --config-file s/a/etcd.yaml");
        await RequireShownAsync("s/client/client", "s/client/ca.pem", "$NET.1:2379", "mldsa44");
        await RequireShownAsync("s/a/ssl/peer", "s/a/ssl/peer-ca.pem", "$NET.1:2380", "mldsa44");
        await _site.RunAsync("etcdctl pki up --members a=$NET.1 --out s --in-place --client-name app >/dev/null && "
            + "$OPENSSL pkey -in s/clients/app/client-key.pem -noout -text | head -1", "ML-DSA-44");
    }

    private async Task JoinAsync(string name, int host, string? command = null)
    {
        await _site.RunAsync(Join(name, host));
        await _site.StartAsync(name, command);
        await _site.UntilVotersAsync(host);
    }

    private async Task<TimeSpan> RotateAsync(string from, string flags, string shown)
    {
        long start = Stopwatch.GetTimestamp();
        await _site.RunAsync(As(from, $"pki rotate {flags}"), "clients need no new files", "is complete");
        TimeSpan time = Stopwatch.GetElapsedTime(start);
        foreach ((int index, string name) in s_names.Index())
            await RequireShownAsync($"{name}/ssl/peer", $"{name}/ssl/peer-ca.pem", $"$NET.{index + 1}:2380", shown);
        return time;
    }

    /// <summary>OpenSSL verifies the port's certificate, and names the algorithm with which the port has signed the handshake.</summary>
    private Task<string> RequireShownAsync(string pair, string ca, string address, string algorithm) => _site.RunAsync(
        $"$OPENSSL s_client -brief -verify_return_error -connect {address} -CAfile {ca} -cert {pair}.pem -key {pair}-key.pem "
            + "</dev/null; true",
        "Verification: OK", $"Signature type: {algorithm}");

    private async Task RequireOldOpenSslAsync() => Assert.SkipWhen(
        (await _site.RunAsync($"{OldOpenSsl} openssl list -signature-algorithms")).Contains("ML-DSA", StringComparison.Ordinal),
        "this machine's own OpenSSL has ML-DSA");
}
