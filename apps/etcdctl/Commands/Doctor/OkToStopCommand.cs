using Etcd.Cli;
using Etcd.Cli.Text;
using Etcd.Doctor.Facts;
using Etcd.Doctor.Stopping;
using Etcd.Foundation;
using Etcdctl.Cli;

namespace Etcdctl.Commands.Doctor;

/// <summary><c>member ok-to-stop</c>: whether the cluster keeps its quorum without some members.</summary>
internal static class OkToStopCommand
{
    private const string NoReserve = "no-reserve";

    public static Command Create() => new Command
    {
        Use = "ok-to-stop <memberName|memberID>...",
        Short = "Says whether the cluster keeps a healthy quorum without these members",
        IsOwn = true,
        Long = """
            Asks every member, and says whether the other voters are a quorum that is healthy and has caught up,
            and whether these members could start again: their encryption key, certificates and config file still work.
            Run it right before you stop a member. If it agrees, other calls count that member as stopped for 30 s, or until it
            has restarted. The reservation is a lease without keys.

            Exit code 0: the members may stop; 1: they must not, or the cluster does not tell;
            2: the login has failed; 128: there is no such member.
            """,
        Run = RunAsync,
        CheckArguments = static arguments => arguments.Count > 0 ? null : "ok-to-stop needs the name or the ID of a member",
    }.With(Flag.Bool(NoReserve, value: false, "only ask: make no reservation, and ignore those of other callers"));

    private static async Task RunAsync(Invocation invocation)
    {
        using var cluster = new ClusterView(invocation);
        var survey = new StopSurvey(cluster.Client, cluster.FindMembersAsync, cluster.Limit, TimeProvider.System)
        {
            Reserves = !invocation.Flags.IsOn(NoReserve),
        };
        string[] names = [.. invocation.Arguments];
        StopVerdict verdict = await survey.AskAsync(facts => [.. names.Select(name => Find(name, facts))], invocation.Interrupted);
        invocation.Report(
            () => TerminalText.Printable($"{(verdict.IsOk ? "ok" : "not ok")} to stop {string.Join(", ", names)}: {verdict.Reason}") + "\n",
            () => JsonOutput.Line(json =>
            {
                json.WriteBoolean("ok", verdict.IsOk);
                json.WriteString("reason", verdict.Reason);
            }));
        if (!verdict.IsOk)
            invocation.End(CommandOutcome.Failed());
    }

    private static ulong Find(string word, ClusterFacts facts)
    {
        (ulong, string)[] listed = [.. facts.Members.Where(static one => one.PeerUrls.Count > 0).Select(static one => (one.Id, one.Name))];
        return MemberArgument.Find(word, listed) ?? throw Invocation.BadArguments(
            TerminalText.Printable($"there is no member \"{word}\"; the members are {MemberArgument.Describe(listed)}"));
    }
}
