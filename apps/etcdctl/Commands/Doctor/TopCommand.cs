using Etcd.Cli;
using Etcd.Cli.Text;
using Etcd.Doctor.Reading;
using Etcd.Doctor.Traffic;
using Etcd.Foundation;
using Etcd.Protocol.Traffic;
using Etcdctl.Cli;

namespace Etcdctl.Commands.Doctor;

/// <summary><c>top</c>: who keeps the cluster busy.</summary>
internal static class TopCommand
{
    public static Command Create() => new Command
    {
        Use = "top",
        Short = "Shows the busiest users, addresses and key prefixes",
        IsOwn = true,
        Long = """
            Lets every member count its calls for a few seconds, and prints the busiest users, client addresses and
            key prefixes of the cluster. Figures are per second. ERROR is by how much the figure that ranks the rows
            may be too low. It needs the role root or etcd:monitor. Go's etcd does not count.

            Exit code 0: all members were counted; 1: some or all were not. --write-out=json is for programs.
            """,
        Group = CommandGroup.Maintenance,
        Run = static run => RunAsync((Invocation)run),
        CheckArguments = static arguments => arguments.Count == 0 ? null : "top command accepts no arguments",
    }.With(
        Flag.Duration("interval", TimeSpan.FromSeconds(3), "how long to count, up to 1m"),
        Flag.Number("count", 1, "how many times to count and print; 0 repeats until interrupted"),
        Flag.Text("by", "calls", "rank by calls or bytes"),
        Flag.Number("depth", 2, "how many parts of a key, separated by slashes, make its prefix"),
        Flag.Number("limit", 10, "rows in each table, up to 100"));

    private static async Task RunAsync(Invocation invocation)
    {
        FlagSet flags = invocation.Globals;
        TopRequest request = RequestOf(flags);
        long count = flags.Number("count") is >= 0 and var times ? times : throw Invocation.BadArguments("--count must not be negative");
        int rows = flags.Number("limit") is >= 1 and <= 100 and var limit
            ? (int)limit
            : throw Invocation.BadArguments("--limit is 1 to 100");
        using var cluster = new ClusterView(invocation, wait: flags.Duration("interval"));
        for (long done = 0; count == 0 || done < count; done++)
        {
            MemberReply<TopResponse>[] replies = await TrafficReport.AskAsync(
                await cluster.FindMembersAsync(),
                (member, token) => cluster.Client.Maintenance.TopAsync(member.Endpoint, request, token),
                invocation.Interrupted);
            var report = new TrafficReport(request, replies, rows);
            if (!report.Members.Any())
            {
                string hint = replies.Any(static reply => reply.NeedsRoot) ? "; add --user=root" : "";
                throw new ExitException(ExitCode.Error, $"no member was counted. {string.Join("; ", Reasons(report))}{hint}");
            }
            invocation.ResultOutput().Write(
                invocation.WritesJson ? JsonOutput.Line(report.WriteTo) : (done > 0 ? "\n" : "") + TopText.Of(report));
            invocation.ResultOutput().Flush();
            foreach (string reason in Reasons(report))
                invocation.Terminal.Error.WriteLine($"Warning: not counted: {reason}");
            if (report.Missing.Any())
                invocation.End(CommandOutcome.Incomplete(code: ExitCode.Error));
        }
    }

    private static IEnumerable<string> Reasons(TrafficReport report) => report.Missing
        .GroupBy(static one => one.Reason, static one => one.Member, StringComparer.Ordinal)
        .Select(static same => TerminalText.Printable($"{string.Join(", ", same)}: {same.Key}"));

    private static TopRequest RequestOf(FlagSet flags) => new()
    {
        DurationMs = flags.Duration("interval").TotalMilliseconds is >= 1 and <= 60_000 and var milliseconds
            ? (long)milliseconds
            : throw Invocation.BadArguments("--interval is 1ms to 1m"),
        PrefixDepth = flags.Number("depth") is >= 1 and var depth ? depth : throw Invocation.BadArguments("--depth is at least 1"),
        ByBytes = flags.Text("by") switch
        {
            "bytes" => true,
            "calls" => false,
            _ => throw Invocation.BadArguments("--by is calls or bytes"),
        },
    };
}
