using static Setup.FollowedAdvice.OperatorSteps;
using static Setup.Machines;

namespace Setup.FollowedAdvice;

/// <summary>Fixes of <c>doctor --security</c> for listeners and certificates.</summary>
public sealed class TlsAdviceTests : IDisposable
{
    private const string CopyTlsSettings = """
        for name in a b c; do
          sed -n "s,/etc/etcd,$PWD/secure/$name,; /^client-transport-security/,\$p" secure/$name/etcd.yaml >>$name/etcd.yaml
        done
        """;

    private readonly Machines _site = new();

    public void Dispose() => _site.Dispose();

    [Fact(Explicit = true)]
    public async Task PlainCluster_GetsTlsWhileItServes()
    {
        await _site.StartPlainClusterAsync();

        await InstallCertificatesAsync();
        await _site.RunAsync(@"sed -i -E 's,^(listen-.*: )http(.*),\1http\2\,https\2,' ?/etcd.yaml");
        foreach (string name in Voters)
            await _site.RestartWithAsync(name);
        // Halfway, new certificates would be the wrong fix.
        Assert.Equal("", (await _site.AskSecurityAsync("plain-text", "a")).Command);
        foreach (string line in (await _site.RunAsync(As("a", "member list"))).Trim().Split('\n'))
        {
            string[] fields = line.Replace("http:", "https:", StringComparison.Ordinal).Split(", ");
            await _site.RepeatAsRootAsync($"etcdctl member update {fields[0]} --peer-urls={fields[3]}");
        }
        await LeaveOnlyTlsAsync();
        foreach (string name in Voters)
            await _site.RestartWithAsync(name);

        await _site.UntilPassedAsync("client-tls", "peer-tls", "client-cert-auth", "peer-cert-auth", "plain-text", "clients-as-peers");
        await _site.RestartAllAndRestoreAsync();
    }

    [Fact(Explicit = true)]
    public async Task GeneratedCertificates_AreReplacedOnAllMembersTogether()
    {
        await _site.StartPlainClusterAsync("sed -i -e '/:2380/s/http:/https:/g' -e '$a peer-auto-tls: true' ?/etcd.yaml");

        Assert.Contains("restart all members together", await InstallCertificatesAsync(), StringComparison.Ordinal);
        await LeaveOnlyTlsAsync();
        foreach (string name in Voters)
            await _site.StopAsync(name);
        await Task.WhenAll(Voters.Select(name => _site.StartAsync(name)));

        await _site.UntilPassedAsync("peer-tls", "peer-verification");
        await _site.RestartAllAndRestoreAsync();
    }

    [Fact]
    public async Task WeakSettings_AreCorrectedMemberByMember()
    {
        string[] ids =
        [
            "client-cert-auth", "peer-cert-auth", "client-auto-tls", "peer-auto-tls", "plain-text", "peer-verification", "cipher-suites",
            "clients-as-peers", "backup", "audit",
        ];
        await Task.WhenAll(Voters.Select((name, i) => _site.WritePlainSettingsAsync(name, i + 1)));
        await _site.RunAsync($"etcdctl pki up --members a=$NET.1,b=$NET.2,c=$NET.3 --out secure && {CopyTlsSettings}");
        await LeaveOnlyTlsAsync();
        await _site.RunAsync("""
            sed -i -E -e '/^archive-url/d; s/peer-ca.pem/ca.pem/; s/client-cert-auth: .*/auto-tls: true/' \
              -e 's,^listen-client-urls: https(.*):2379,&\,http\1:2378,' -e '/^peer-transport/a\  skip-client-san-verification: true' \
              -e '$a cipher-suites: [TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256,TLS_RSA_WITH_AES_128_CBC_SHA]' \
              -e '$a tls-max-version: TLS1.2' ?/etcd.yaml
            """);
        await Task.WhenAll(Voters.Select(name => _site.StartAsync(name)));

        await _site.RunAsync("sed -i /^tls-max-version/d ?/etcd.yaml");
        foreach (string name in Voters)
            await _site.FollowSecurityAsync(name, ids);

        await _site.UntilPassedAsync(ids);
        await _site.RunAsync("cat c/etcd.yaml", "allowed-cn: [");
        await _site.RestartAllAndRestoreAsync();
    }

    /// <returns>The advice that came with the command.</returns>
    private async Task<string> InstallCertificatesAsync()
    {
        (string fix, string command) = await _site.AskSecurityAsync("peer-tls", "a");
        await _site.RunAsync($"{command} && {CopyTlsSettings}");
        return fix;
    }

    /// <summary>Moves the clients and the members' config files to <c>https://</c>.</summary>
    private Task<string> LeaveOnlyTlsAsync() => _site.RunAsync("""
        sed -i -E '/^listen-/s/http:[^,]*,//; s/http:/https:/g' ?/etcd.yaml ?/etcdctl.env
        in=secure/client
        echo "export ETCDCTL_CACERT=$in/ca.pem ETCDCTL_CERT=$in/client.pem ETCDCTL_KEY=$in/client-key.pem" | tee -a ?/etcdctl.env
        """);
}
