using Etcd.TestKit;
using static Setup.FollowedAdvice.OperatorSteps;
using static Setup.Machines;

namespace Setup.FollowedAdvice;

/// <summary>Fixes that add, promote, remove or replace a member.</summary>
public sealed class MembershipAdviceTests : IDisposable
{
    private readonly Machines _site = new();

    public void Dispose() => _site.Dispose();

    [Fact(Explicit = true)]
    public async Task Members_AreRemovedPromotedAndAdded_AndGetTheSameSettings()
    {
        await _site.InitWithArchiveAsync("auto-promote-learners: false");
        await _site.RunAsync(Join("e", 5));
        await _site.FollowDoctorAsync("has not started yet");
        await _site.JoinAsync("b", 2);
        await _site.FollowDoctorAsync("without a vote");

        string invite = Between((await _site.AskDoctorAsync("two voters")).Fix, "`", "`").Replace("NAME", "c", StringComparison.Ordinal);
        string invitation = await _site.RunAsRootAsync(invite);
        await _site.RunPrintedJoinAsync("c", invitation.Replace("ADDRESS", "$NET.3", StringComparison.Ordinal));
        await _site.FollowDoctorAsync("without a vote");

        await _site.SetAsync("c", "auto-compaction-retention: 7h");
        await _site.RestartAsync("c");
        await _site.FollowDoctorAsync("differ in --auto-compaction-retention");
        foreach (string name in (string[])["a", "b"])
        {
            await _site.SetAsync(name, "auto-compaction-retention: 7h");
            await _site.RestartAsync(name);
        }

        await _site.EndHealthyAsync();
    }

    [Fact]
    public async Task PlainMember_IsReplacedAfterLosingItsData_AndReturnsAfterItsRemoval()
    {
        await _site.StartPlainClusterAsync();

        await _site.StopAsync("c");
        await _site.RunAsync("rm -r c/data/member");
        await _site.FollowStepsAsync("c", "replace this member");

        await _site.StopAsync("c");
        await _site.RepeatAsRootAsync("etcdctl member remove $(etcdctl member list | grep ', c,' | cut -d, -f1)");
        await _site.FollowStepsAsync("c", "member/removed");

        await _site.EndHealthyAsync();
    }

    [Fact(Explicit = true)]
    public async Task VoterThatNeverCame_IsDroppedByAForcedStart()
    {
        await _site.InitWithArchiveAsync();
        await _site.RunAsync(As("a", "member add b --peer-urls https://$NET.2:2380"));

        await _site.SetAsync("a", Between((await _site.AskDoctorAsync("no quorum")).Fix, "`", "`"));
        await _site.RestartAsync("a");
        await _site.JoinAsync("c", 3);
        (string fix, _) = await _site.AskDoctorAsync("would remove all other members");
        Assert.StartsWith("delete that line", fix, StringComparison.Ordinal);
        await _site.RunAsync("sed -i /^force-new-cluster/d a/etcd.yaml");

        await _site.RestartAllAndRestoreAsync();
    }

    [Fact]
    public async Task CorruptMember_IsRemoved_AndReturns()
    {
        RealTool.Require("curl", "curl");
        await _site.StartManagedClusterAsync();
        await _site.RunAsRootAsync("""
            id=$(printf %u 0x$(etcdctl member list | grep ', a,' | cut -d, -f1))
            curl -fsS --cacert $ETCDCTL_CACERT --cert $ETCDCTL_CERT --key $ETCDCTL_KEY https://$NET.2:2379/v3/maintenance/alarm \
              -d '{"action":"ACTIVATE","alarm":"CORRUPT","memberID":"'$id'"}'
            """);

        (string fix, string command) = await _site.AskDoctorAsync("alarm CORRUPT");
        string operatorsMember = fix.Contains("etcdctl.env of another member", StringComparison.Ordinal) ? "b" : "a";
        await _site.UntilAsync($". ./{operatorsMember}/etcdctl.env && {command} && echo followed", "followed");

        await _site.RunAsync(As("b", "put after-alarm 1"));
        _site.Kill("a");
        await _site.UntilAsync("etcd --config-file a/etcd.yaml 2>&1 | tee a.log", "to let it return");
        string steps = Between(_site.Read("a.log"), "to let it return: ", "\"");
        await _site.RunAsync($"mv {Between(steps, "move ", " away")} corrupt");
        string invitation = await _site.RunAsync(As("b", Between(steps, "run `etcdctl ", "`")));
        await _site.RunPrintedJoinAsync("a", invitation.Replace("ADDRESS", "$NET.1", StringComparison.Ordinal));
        await _site.EndHealthyAsync();
    }

    [Fact(Explicit = true)]
    public async Task MemberThatMissedARotation_IsReplaced_AndDoesNotBlameTheOthers()
    {
        await _site.StartManagedClusterAsync();
        await _site.StopAsync("c");
        await _site.RunAsync(As("a", "pki rotate --skip-members c"));
        _site.StartProgram("c", "etcd --config-file c/etcd.yaml");
        (_, string command) = await _site.AskDoctorAsync("c has missed a rotation");
        string fromC = await _site.FailAsync($"ETCDCTL_COMMAND_TIMEOUT=5s sh -c '{As("c", "doctor")}'");
        Assert.DoesNotContain("stop it, and replace it", fromC, StringComparison.Ordinal);

        await _site.StopAsync("c");
        string invitation = await _site.RunAsRootAsync(command);
        string rejection = await _site.FailAsync(OperatorSteps.PrintedJoin("c", invitation));
        await _site.RunAsync(Between(rejection, "and run: ", ")\n"));
        await _site.RunPrintedJoinAsync("c", invitation);

        await _site.EndHealthyAsync();
    }

    [Fact]
    public async Task LearnerLimit_IsRaisedBesideAStandby()
    {
        await _site.StartManagedClusterAsync("standby-learners: d", "max-learners: 1");
        await _site.JoinAsync("d", 4);
        await _site.UntilAsync(As("a", "member add e --learner --peer-urls https://$NET.5:2380"), "raise --max-learners on every member");

        foreach (string name in Voters.Append("d"))
            await _site.RestartWithAsync(name, "max-learners: 2");
        await _site.JoinAsync("e", 5);

        await _site.UntilVotersAsync(4);
        await _site.EndHealthyAsync();
    }
}
