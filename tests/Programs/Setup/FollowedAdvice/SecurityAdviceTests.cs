using Etcd.TestKit;
using static Setup.FollowedAdvice.OperatorSteps;
using static Setup.Machines;

namespace Setup.FollowedAdvice;

/// <summary>Fixes of <c>doctor --security</c> for access and encryption.</summary>
public sealed class SecurityAdviceTests : IDisposable
{
    private readonly Machines _site = new();

    public void Dispose() => _site.Dispose();

    [Fact]
    public async Task AccessAndEncryption_AreTightenedMemberByMember()
    {
        string[] ids = ["v2-api", "legacy-clients", "encryption"];
        await _site.StartManagedClusterAsync("enable-v2: true", "auth-legacy-clients: true");

        foreach (string name in Voters)
        {
            // A new key would overwrite the one that the first member uses.
            (string fix, _) = await _site.AskSecurityAsync("encryption", name);
            Assert.Equal(name == "a", fix.Contains("/dev/urandom", StringComparison.Ordinal));
            await _site.RunAsync($"cp key {name}/encryption.key");
            await _site.FollowSecurityAsync(name, ids);
        }
        foreach (string name in Voters)
        {
            if ((await _site.AskSecurityAsync("recovery-key", name)).Fix.Split("make a pair elsewhere (") is [_, var make])
                await _site.RunAsync(make.Split(')')[0]);
            await _site.RunAsync($"cp recovery-public.pem {name}");
            await _site.FollowSecurityAsync(name, "recovery-key");
        }

        await _site.UntilPassedAsync("v2-api", "legacy-clients", "recovery-key");
        await _site.RestartAllAndRestoreAsync("$KEY");
    }

    [Fact(Explicit = true)]
    public async Task PrivateRecoveryKey_IsTakenOfflineAfterItsUse()
    {
        await _site.RunAsync("openssl genrsa -out recovery.pem 4096 && openssl pkey -in recovery.pem -pubout -out public.pem");
        await _site.RunAsync("openssl rand -hex 32 >lost");
        await _site.InitAsync("a", 1, "--archive-url $URL --encryption-key file:lost --encryption-recovery-key file:public.pem");
        await _site.UntilAsync(As("a", "archive status"), "takes about");
        await _site.SetAsync("a", "encryption-key: file:$PWD/key,file:$PWD/recovery.pem");
        await _site.RestartAsync("a");

        await _site.UntilAsync($". ./a/etcdctl.env && {(await _site.AskDoctorAsync("private recovery key")).Command}", "a: done");
        await _site.SetAsync("a", "encryption-key: file:$PWD/key");
        await _site.RestartAsync("a");
        await _site.RunAsync("rm lost recovery.pem");

        await _site.RestartAllAndRestoreAsync("$KEY", archiveStatus: "then this warning ends");
    }

    [Fact(Explicit = true)]
    public async Task ClusterOfGo34_GetsANewerVersion_AndAuthentication()
    {
        string go = RealTool.Require("etcd", "etcd-server");
        await Task.WhenAll(Voters.Select((name, i) => _site.WritePlainSettingsAsync(name, i + 1)));
        await Task.WhenAll(Voters.Select(name => _site.StartAsync(name, $"{go} --config-file {name}/etcd.yaml")));
        await _site.UntilAsync("cat a.log", "enabled capabilities for version 3.4");
        string flag = Between((await _site.AskSecurityAsync("passwords-in-log", "a")).Fix, "start each with --", ",");
        Assert.Equal("hold-cluster-version=false", flag);
        foreach (string name in Voters)
            await _site.RestartWithAsync(name);
        await _site.UntilAsync(As("a", "archive status"), "takes about");
        await _site.RunAsync($@"printf 'old\nold\n' | ({(await _site.AskSecurityAsync("authentication", "a")).Command})");
        _site.Variables["ETCDCTL_USER"] = "root:old";

        foreach (string name in Voters)
            await _site.RestartWithAsync(name, flag.Replace("=", ": ", StringComparison.Ordinal));
        await _site.UntilPassedAsync("passwords-in-log", "authentication");
        await _site.RunAsync($"echo new | {As("a", "user passwd root --interactive=false")}");
        _site.Variables["ETCDCTL_USER"] = "root:new";

        await _site.RestartAllAndRestoreAsync();
    }
}
