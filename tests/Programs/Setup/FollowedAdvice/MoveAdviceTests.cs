using static Setup.FollowedAdvice.OperatorSteps;
using static Setup.Machines;

namespace Setup.FollowedAdvice;

/// <summary>Fixes for a member whose address or log has moved.</summary>
public sealed class MoveAdviceTests : IDisposable
{
    private readonly Machines _site = new();

    public void Dispose() => _site.Dispose();

    [Fact(Explicit = true)]
    public async Task ReplacedMember_GetsTheSharedName_AndMoves()
    {
        const string Shared = "--other-names balancer.test";
        await _site.InitAsync("a", 1, $"--archive-url $URL {Shared}");
        await _site.JoinAsync("b", 2, Shared);
        await _site.JoinAsync("c", 3, Shared);
        await _site.UntilVotersAsync(3);
        await _site.StopAsync("c");
        string invitation = await _site.RunAsync(As("a", "member replace c"));
        await _site.RunAsync("rm -r c");
        await _site.RunPrintedJoinAsync("c", invitation);

        string fix = await _site.FollowDoctorAsync("member c lacks");
        await _site.SetAsync("c", $"other-names: {Between(fix, "add ", " to its --other-names")}");

        await _site.StopAsync("c");
        await _site.RunAsync("""sed -i "s/$NET.3:/$NET.6:/g" c/etcd.yaml c/etcdctl.env""");
        Task moving = _site.StartAsync("c");
        await _site.UntilAsync("cat c.log", "member update");
        await _site.RunAsRootAsync(Between(_site.Read("c.log"), "has moved, run `", "`"));
        await moving;

        await _site.EndHealthyAsync();
    }

    [Fact(Explicit = true)]
    public async Task MemberThatTheQuorumNeeds_MovesItsLog_AndDeclaresItsMove()
    {
        await _site.InitWithArchiveAsync();
        await _site.JoinAsync("b", 2);
        await _site.UntilVotersAsync(2);
        await _site.StopAsync("b");
        await _site.SetAsync("b", $"wal-dir: {_site.PathOf("wal")}");
        await _site.RunAsync(Between(await _site.FailAsync("etcd --config-file b/etcd.yaml"), "or move it (", ")"));

        await _site.RunAsync("""sed -i "s/$NET.2:/$NET.6:/g" b/etcd.yaml b/etcdctl.env""");
        _site.StartProgram("b", "etcd --config-file b/etcd.yaml");
        await _site.UntilAsync("cat b.log", "add `moved-from");
        await _site.SetAsync("b", Between(_site.Read("b.log"), "never starts again, add `", "`"));
        await _site.RestartAsync("b");

        await _site.UntilAsync(As("a", "member list"), ".6:2380");
        await _site.RestartAllAndRestoreAsync();
    }

    [Fact]
    public async Task LoneMember_ThatHasMoved_IsUpdatedAndTakesItsArchiveOver()
    {
        await _site.InitWithArchiveAsync();
        await _site.RunAsync("""sed -i "s/$NET.1:/$NET.2:/g" a/etcd.yaml a/etcdctl.env""");
        await _site.RestartAsync("a");

        await _site.RunAsRootAsync(Between((await _site.AskDoctorAsync("another peer URL")).Fix, "if it has moved: ", ";"));
        await _site.SetAsync("a", Between((await _site.AskDoctorAsync("copied or moved")).Fix, "put the line `", "`"));
        await _site.RestartAsync("a");

        await _site.EndHealthyAsync();
    }
}
