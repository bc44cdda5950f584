using Etcd.TestKit;
using static Setup.Machines;

namespace Setup;

/// <summary>Machines whose OpenSSL has a strict configuration, or a version that .NET cannot use.</summary>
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
    public async Task OnlyOpenSsl4_EachProgramNamesIt_AndAPackage()
    {
        RealTool.RequirePrivileges("only root can hide a library from a process");
        // Any library can stand in for it, because no function is called.
        await File.WriteAllTextAsync(_site.PathOf("only4"), """
            found() { /sbin/ldconfig -p | awk "/$1/ { print \$NF }"; }
            for library in $(found 'libssl\.so\.'); do mount --bind /dev/null "$library"; done
            ln -sf "$(found 'libm\.so\.6' | head -n 1)" libssl.so.4
            LD_LIBRARY_PATH=$PWD exec "$@"
            """);
        string[] commands =
        [
            "etcd init --name a --address $NET.1 --dir a", "etcdctl --endpoints https://$NET.1:2379 get k", "etcdctl pki check only4",
            "etcd --listen-peer-urls http://$NET.1:2380 --listen-client-urls http://$NET.1:2379 --advertise-client-urls http://$NET.1:2379 "
                + "--auth-token jwt,sign-method=HS256,priv-key=only4",
        ];
        foreach (string command in commands)
        {
            string said = await _site.FailAsync($"unshare -m sh only4 {command}", "only OpenSSL 4", "apt-get install libssl3t64");
            Assert.DoesNotContain("Exception", said, StringComparison.Ordinal);
        }
    }

    public void Dispose() => _site.Dispose();

    private async Task SetPolicyAsync(string rule)
    {
        await File.WriteAllTextAsync(_site.PathOf("policy.cnf"), $"openssl_conf=a\n[a]\nssl_conf=b\n[b]\nsystem_default=c\n[c]\n{rule}\n");
        _site.Variables["OPENSSL_CONF"] = _site.PathOf("policy.cnf");
    }
}
