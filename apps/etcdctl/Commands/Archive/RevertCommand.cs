using System.Text.RegularExpressions;
using Etcd.Archive.Recovery;
using Etcd.Cli;
using Etcd.Client;
using Etcd.Protocol.History;
using Etcd.Restoring;
using Etcdctl.Cli;
using Etcdutl.Archive;

namespace Etcdctl.Commands.Archive;

/// <summary>The flags of <c>archive revert</c>, and where it gets the past from (docs/adr/0046-revert-by-compare-and-swap.md).</summary>
internal static class RevertCommand
{
    public const string Since = "unchanged-since", Regrant = "regrant-leases", Yes = "yes", Undo = "undo", OnlyMissing = "only-missing";

    private const string AllKeys = "all-keys", OneKey = "key-name";

    public static Command Create() => new Command
    {
        Use = "revert [url] --prefix P (--undo N | --rev N | --at TIME)",
        Short = "Undoes a change, or puts keys back as they were, in the running cluster",
        Long = """
            Without --yes it only shows what it would do. The past comes from the store, or from the archive, which a
            member then reads. With the archive's URL, this command reads that itself.
            """,
        CleansUp = true,
        Run = static invocation => Etcdutl.Program.RunInAsync(invocation, () => RunAsync(invocation)),
    }.With(
    [
        .. MomentFlags.All(),
        Flag.Number(Undo, 0, "Undo only what this revision has changed, and leave keys alone that were written since"),
        Flag.Text("prefix", "", "Revert the keys that begin with this"),
        Flag.Text(OneKey, "", "Revert only this key"),
        Flag.Bool(AllKeys, value: false, "Revert all keys, instead of those below --prefix"),
        Flag.Text("match", "", "Of those, only keys in which this regular expression finds a match"),
        Flag.Bool(OnlyMissing, value: false, "Only bring back keys that are gone; change and delete none"),
        Flag.Bool("diff", value: false, "Show how each value would change (default: in the preview of --undo)"),
        Flag.Bool(Yes, value: false, "Write the changes; without it they are only shown"),
        Flag.Number(Since, 0, "Skip keys that have changed after this revision (default: the revision when the comparison begins)"),
        Flag.Bool(Regrant, value: false, "Grant leases that have ended again, instead of skipping their keys"),
        ScratchFolder.Flag("$TMPDIR"),
        KeyFlag.Create(),
        OpenArchive.PlainFlag(),
    ]);

    private static async Task RunAsync(Invocation invocation)
    {
        FlagSet flags = invocation.Flags;
        if (invocation.Arguments.Count > 0)
            MomentFlags.RequireArguments(invocation, 1, "etcdctl archive revert [URL] --prefix P (--undo N | --rev N | --at TIME)");
        RecoveryTarget moment = ReadMoment(invocation);
        KeyRange range = ReadRange(flags);
        invocation.RequireSimpleOrJson();
        long? since = MomentFlags.Positive(flags, Since, long.MaxValue);
        Regex? match = ReadMatch(flags);
        var wanted = new PastRequest
        {
            Key = range.Key,
            RangeEnd = range.End,
            Revision = moment.Revision ?? 0,
            OnlyChanged = flags.IsChanged(Undo),
        };
        EtcdClient client = await invocation.ConnectAsync();
        using OpenArchive? archive = invocation.Arguments is [var url] ? await OpenArchive.OpenAsync(invocation, url) : null;
        using ProgressLine progress = archive?.Progress ?? new ProgressLine(invocation.Terminal, TimeProvider.System);
        var revert = new Revert(invocation, client, progress, range, match, since);
        await revert.AskAsync();
        await using IPast past = archive is null
            ? await new ClusterPast(invocation, client, progress).OpenAsync(moment, wanted, needsLeases: flags.IsOn(Regrant))
            : await ReplayedPast.OpenAsync(invocation, archive, moment, wanted, revert.AskAsync);
        await revert.RunAsync(past);
    }

    private static RecoveryTarget ReadMoment(Invocation invocation)
    {
        RecoveryTarget moment = MomentFlags.Read(invocation);
        long? undone = MomentFlags.Positive(invocation.Flags, Undo, long.MaxValue);
        if (moment is { Revision: null, Time: null } == undone is null)
            throw Invocation.BadArguments($"name the moment to go back to, with --rev N or --at TIME, or one change with --{Undo} N");
        if (undone == 1)
            throw Invocation.BadArguments("revision 1 is the empty store, and has changed nothing");
        return moment.Timeline is not null && invocation.Arguments.Count == 0
            ? throw Invocation.BadArguments("--timeline needs the archive's URL, because a member reads only the present timeline")
            : moment with { Revision = undone ?? moment.Revision };
    }

    private static KeyRange ReadRange(FlagSet flags)
    {
        // An empty prefix is what a script's unset variable gives.
        return (flags.Text("prefix"), flags.Text(OneKey), flags.IsOn(AllKeys)) switch
        {
            ({ Length: > 0 } prefix, "", false) => KeyRange.Prefix(KvRequests.Bytes(prefix)),
            ("", { Length: > 0 } key, false) => KeyRange.Between(KvRequests.Bytes(key), RangePages.After(KvRequests.Bytes(key))),
            ("", "", true) => KeyRange.All,
            _ => throw Invocation.BadArguments($"name the keys, with a --prefix that is not empty, with --{OneKey} or with --{AllKeys}"),
        };
    }

    private static Regex? ReadMatch(FlagSet flags)
    {
        try
        {
            return !flags.IsChanged("match") ? null
                : flags.Text("match") is { Length: > 0 } pattern ? new Regex(pattern, RegexOptions.None, TimeSpan.FromSeconds(10))
                : throw Invocation.BadArguments("--match is empty");
        }
        catch (ArgumentException problem)
        {
            throw Invocation.BadArguments($"--match: {problem.Message}");
        }
    }
}
