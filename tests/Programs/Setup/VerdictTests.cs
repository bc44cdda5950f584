using static Setup.Machines;

namespace Setup;

/// <summary>Commands that exit with 0 only if they have done and checked their whole job.</summary>
public sealed class VerdictTests
{
    [Fact]
    public async Task OneMember_PasswordOfRoot_AndAShortenedAuditLog()
    {
        const string Verify = "(. ./a/etcdctl.env && etcdutl audit verify a/log/audit.log)";
        using var site = new Machines();
        await site.InitAsync("a", 1, "");

        string said = await site.FailAsync($"echo new | {As("a", "user passwd root --interactive=false")}", "no password was set");
        Assert.DoesNotContain("Password updated", said, StringComparison.Ordinal);
        await site.RunAsync($"{As("a", "user add ann:old")} && echo new | {As("a", "user passwd ann --interactive=false")}", "updated");

        await site.StopAsync("a");
        await site.RunAsync($"{Verify} && etcdutl audit search a/log --key k", "no problem found\n", "no line matches");
        await site.FailAsync($"{{ sed -i '2,$d' a/log/audit.log && {Verify}; }}", "its end was cut off");
    }

    [Fact]
    public async Task ThreeMembers_DoctorSearchAndOkToStop_SayWhatIsMissing()
    {
        using var site = new Machines();
        await site.InitAsync("a", 1, "--archive-url $URL");
        foreach ((string name, int host) in ((string, int)[])[("b", 2), ("c", 3)])
        {
            await site.RunAsync(Join(name, host));
            await site.StartAsync(name);
            await site.UntilVotersAsync(host);
        }
        await site.IncompleteAsync("etcdutl audit search a/log --key k", "the logs of other members were not given");
        Assert.DoesNotMatch("other members", await site.RunAsync("etcdutl audit search a/log b/log c/log --key k; true"));

        await site.UntilAsync(As("a", "member ok-to-stop b --no-reserve"), "2 of 3 voters would be left healthy");
        await site.RunAsync("""sed -i 's|^archive-url.*|archive-url: file:///nowhere|' b/etcd.yaml""");
        await site.UntilAsync(As("a", "member ok-to-stop b --no-reserve"), "not ok to stop b: b would not be backed up");
    }
}
