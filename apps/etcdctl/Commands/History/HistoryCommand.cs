using Etcd.Cli;
using Etcd.Client;
using Etcd.Foundation;
using Etcd.Protocol.Errors;
using Etcd.Protocol.History;
using Etcd.Restoring;
using Etcdctl.Cli;

namespace Etcdctl.Commands.History;

/// <summary><c>history</c>: what has happened to a key (docs/recover/history.md).</summary>
internal static class HistoryCommand
{
    private const int MostRevisions = 10_000;

    public static Command Create() => new Command
    {
        Use = "history <key>",
        Short = "Shows who changed a key and when, and how to undo that",
        IsOwn = true,
        CleansUp = true,
        Long = """
            Prints the versions and deletions of a key, newest first. Times, users and compacted versions come from the
            archive, which the member reads. Without one, and from Go's etcd, it prints the versions that the store has.
            The right to read the key is enough.

            --write-out=json is for programs.
            """,
        Group = CommandGroup.KeyValue,
        Run = static run => RunAsync((Invocation)run),
    }.With(
    [
        Flag.Bool("prefix", value: false, "Show all keys that begin with the argument"),
        Flag.Bool("diff", value: false, "Show how each value has changed"),
        Flag.Bool("replay", value: false, "Replay the archive also for recent changes, which is slower and leaves no user unknown"),
        Flag.Number("limit", 10, "The most revisions to show"),
        Flag.Number("rev", 0, "Begin at this revision, instead of the present one"),
        Flag.Text("since", "", "Only changes after this time: RFC 3339, \"2026-12-26 14:05\" in the local zone, or \"10m ago\""),
        Flag.Text("until", "", "Only changes up to this time"),
    ]);

    /// <summary>Says on the progress line what the member is doing.</summary>
    public static void Show(ProgressLine line, SearchProgress progress, LocalTime time) => line.Show(() =>
        progress.Waiting ? "waiting for the member, which reads the archive for another caller"
        : progress.UnixMillis == 0 ? "the member reads the archive"
        : $"the member reads the archive from {time.Print(DateTimeOffset.FromUnixTimeMilliseconds(progress.UnixMillis))} on: "
            + $"{progress.Percent} %");

    private static async Task RunAsync(Invocation invocation)
    {
        HistoryRequest request = ReadRequest(invocation);
        EtcdClient client = await invocation.ConnectAsync();
        using var progress = new ProgressLine(invocation.Terminal, TimeProvider.System);
        var report = new HistoryReport(invocation, request, progress, UndoCommand(invocation));
        try
        {
            await report.AddAsync(client.Maintenance.ListHistoryAsync(request, invocation.Interrupted));
        }
        catch (EtcdClientException failure) when (failure.Code == StatusCode.Unimplemented)
        {
            string cause = $"{failure.Endpoint} runs Go's etcd or an earlier release";
            if (request.SinceMillis != 0 || request.UntilMillis != 0 || request.Replay)
                throw new ExitException(ExitCode.Error, $"{cause}, which reads no archive; --since, --until and --replay need one");
            await report.AddAsync(new WatchedHistory(client, request, cause, invocation.Interrupted).ReadAsync());
        }
        report.Finish();
    }

    private static HistoryRequest ReadRequest(Invocation invocation)
    {
        FlagSet flags = invocation.Flags;
        if (invocation.Arguments is not [var name] || (name.Length == 0 && !flags.IsOn("prefix")))
        {
            throw Invocation.BadArguments(invocation.Arguments.Count > 1 && (flags.IsChanged("since") || flags.IsChanged("until"))
                ? "too many arguments; put a time with spaces in quotes: --since \"10m ago\""
                : "use: etcdctl history KEY, or etcdctl history --prefix PREFIX");
        }
        invocation.RequireSimpleOrJson();
        KeyRange range = flags.IsOn("prefix") ? KeyRange.Prefix(KvRequests.Bytes(name)) : KeyRange.One(KvRequests.Bytes(name));
        var request = new HistoryRequest
        {
            Key = range.Key,
            RangeEnd = range.End,
            Limit = (uint)(MomentFlags.Positive(flags, "limit", MostRevisions) ?? flags.Number("limit")),
            MaxRevision = MomentFlags.Positive(flags, "rev", long.MaxValue) ?? 0,
            // A change at exactly that time counts.
            SinceMillis = MomentFlags.ReadTime(invocation, "since")?.ToUnixTimeMilliseconds() - 1 ?? 0,
            // Times are printed in whole seconds, and one that is copied from there must include its change.
            UntilMillis = (MomentFlags.ReadTime(invocation, "until")?.ToUnixTimeSeconds() * 1000) + 999 ?? 0,
            KeysOnly = !flags.IsOn("diff"),
            PrevKv = flags.IsOn("diff"),
            Replay = flags.IsOn("replay"),
        };
        return request.UntilMillis != 0 && request.SinceMillis > request.UntilMillis
            ? throw Invocation.BadArguments("--since is later than --until")
            : request;
    }

    /// <returns>The command without the revision at its end.</returns>
    private static string UndoCommand(Invocation invocation)
    {
        string name = invocation.Arguments[0];
        string keys = !invocation.Flags.IsOn("prefix") ? ShellLine.Of($"--key-name={name}")
            : name.Length == 0 ? "--all-keys"
            : ShellLine.Of($"--prefix={name}");
        string[] flags =
            [.. RepeatedFlags.Of(invocation, flag => flag.Name != "write-out" && RepeatedFlags.IsGlobal(invocation, flag)), keys];
        return ShellLine.Of($"etcdctl archive revert {flags:ready} --undo=");
    }
}
