using static Setup.Machines;

namespace Setup;

/// <summary>Advice of <c>etcd init</c>, run as it is printed.</summary>
public sealed class AdviceTests
{
    [Fact]
    public async Task RepeatedInit_KeepsTheKeyAndItsSetting_AndADrillRunsBesideTheMember()
    {
        using var site = new Machines();
        await site.RunAsync("mkdir a && cp key a/key");
        await site.InitAsync("a", 1, "--encryption-key file:a/key");
        await site.RunAsync(As("a", "snapshot save snapshot.db"));
        await site.InitAsync("drill", 1, "--from snapshot.db $KEY --copy", "the copy gets 2479 and 2480");
        await site.StopAsync("a");

        string rejection = await site.FailAsync("etcd init --name a --address $NET.1 --dir a");
        await site.RunAsync(rejection.Split("and run: ")[1].TrimEnd(')', '\n'));
        await site.InitAsync("a", 1, "");

        await site.RunAsync(As("a", "encryption status --wait"));
    }
}
