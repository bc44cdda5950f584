using static Setup.Machines;

namespace Setup;

/// <summary>The settings that clients depend on, when a member joins.</summary>
public sealed class ClientSettingsTests
{
    [Fact]
    public async Task JoinedMember_HasThemOrIsTold_AndDoctorCompares()
    {
        using var site = new Machines();
        await site.RunAsync("""
            mkdir a && for key in a b; do openssl ecparam -name prime256v1 -genkey -noout -out $key.pem; done
            printf '%s\n' "auth-token: jwt,priv-key=$PWD/a.pem,sign-method=ES256" 'cors: https://app.example' \
              'grpc-keepalive-min-time: 1s' 'enable-grpc-gateway: false' 'max-concurrent-streams: 900' >a/etcd.yaml
            """);
        await site.InitAsync("a", 1, "");
        await site.IncompleteAsync(Join("b", 2), "the cluster has --auth-token=jwt");
        await site.RunAsync("grep auth-token a/etcd.yaml | sed s/a.pem/b.pem/ >>b/etcd.yaml");
        await site.StartAsync("b");

        await site.UntilAsync(As("a", "doctor"), "differ in --auth-token: jwt ES256 with key");
        Assert.DoesNotMatch("differ in --(?!auth-token:)", await site.FailAsync(As("a", "doctor")));
    }
}
