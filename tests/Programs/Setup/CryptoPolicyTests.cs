using Etcd.TestKit;
using static Setup.Machines;

namespace Setup;

/// <summary>Machines whose OpenSSL has a strict configuration, or is version 4.</summary>
public sealed class CryptoPolicyTests : IDisposable
{
    private const string Flags = "--peer-cert-file m.crt --peer-key-file m.key --peer-trusted-ca-file m.crt --peer-client-cert-auth "
        + "--initial-cluster a=https://$NET.1:2380,b=https://$NET.2:2380 --listen-peer-urls https://$NET.1:2380 --name a "
        + "--initial-advertise-peer-urls https://$NET.1:2380 "
        + "--listen-client-urls http://$NET.1:2379 --advertise-client-urls http://$NET.1:2379";

    private readonly Machines _site = new();

    [Fact]
    public async Task Level4_ManagedMembersJoin_AndDoctorReachesThem()
    {
        await SetPolicyAsync("CipherString=DEFAULT@SECLEVEL=4");
        await _site.InitAsync("a", 1, "");
        await _site.RunAsync(Join("b", 2));
        await _site.StartAsync("b");
        await _site.RunAsync(As("b", "endpoint status --cluster"));
        Assert.DoesNotContain("gave no metrics", await _site.RunAsync($"{As("b", "doctor")}; true"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Rsa2048_DialsAtLevel3_AndAPolicyWithoutRsaIsRejected()
    {
        await _site.RunAsync("openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=m -days 99 -keyout m.key -out m.crt");
        await SetPolicyAsync("CipherString=DEFAULT@SECLEVEL=3");
        await _site.RunAsync($"etcd check -- {Flags}");

        await SetPolicyAsync("SignatureAlgorithms=ECDSA+SHA384");
        await _site.FailAsync($"etcd {Flags}", "could not dial", "OPENSSL_CONF=/dev/null");
        await _site.FailAsync($"etcd check -- {Flags}", "could not dial");
        await _site.RunAsync($"OPENSSL_CONF=/dev/null etcd check -- {Flags}");
    }

    [Fact]
    public async Task OnlyOpenSsl4_SealedMembersServe_AndRejectAStranger()
    {
        RealTool.RequirePrivileges("only root can hide a library from a process");
        string libraries = Path.GetFullPath("../../lib", RealTool.RequireFromConda("openssl", "openssl-4"));
        await File.WriteAllTextAsync(_site.PathOf("only4"), """
            for library in $(/sbin/ldconfig -p | awk '/lib(ssl|crypto)\.so\.[13]/ { print $NF }'); do mount --bind /dev/null $library; done
            LD_LIBRARY_PATH=$PWD/version4 exec "$@"
            """);
        const string Only4 = "unshare -m sh only4";
        await _site.RunAsync($"mkdir version4 && cp {libraries}/libssl.so.4 {libraries}/libcrypto.so.4 version4");
        await _site.RunAsync($"{Only4} etcd init --name a --address $NET.1 --dir a --seal-keys $KEY");
        await _site.StartAsync("a", $"{Only4} etcd --config-file a/etcd.yaml");
        await _site.RunAsync($"{As("a", "member invite b")} | {Only4} etcd join --name b --address $NET.2 --dir b --token-file -");
        await _site.StartAsync("b", $"{Only4} etcd --config-file b/etcd.yaml");
        await _site.UntilVotersAsync(2);

        await _site.RunAsync($". ./b/etcdctl.env && {Only4} etcdctl put k v", "OK");
        await _site.RunAsync("openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=root -keyout stranger.key -out stranger.crt");
        await _site.FailAsync("curl -fsS --cacert a/client/ca.pem --cert stranger.crt --key stranger.key https://$NET.1:2379/version");
        await _site.RunAsync(
            "curl -fsS --cacert a/client/ca.pem --cert a/client/client.pem --key a/client/client-key.pem https://$NET.1:2379/version");
    }

    public void Dispose() => _site.Dispose();

    private async Task SetPolicyAsync(string rule)
    {
        await File.WriteAllTextAsync(_site.PathOf("policy.cnf"), $"openssl_conf=a\n[a]\nssl_conf=b\n[b]\nsystem_default=c\n[c]\n{rule}\n");
        _site.Variables["OPENSSL_CONF"] = _site.PathOf("policy.cnf");
    }
}
