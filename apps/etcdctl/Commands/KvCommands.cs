using Etcd.Cli;
using Etcd.Cli.Text;
using Etcd.Client;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Rpc;
using Etcdctl.Cli;
using Etcdctl.Output;

namespace Etcdctl.Commands;

/// <summary><c>get</c>, <c>put</c>, <c>del</c> and <c>compaction</c>.</summary>
internal static class KvCommands
{
    private static readonly TimeSpan s_timeToThink = TimeSpan.FromSeconds(2);

    public static Command[] All() =>
    [
        KvRequests.AddGetFlags(new Command
        {
            Use = "get [options] <key> [range_end]",
            Short = "Gets the key or a range of keys",
            Group = CommandGroup.KeyValue,
            Run = GetAsync,
        }),
        KvRequests.AddPutFlags(new Command
        {
            Use = "put [options] <key> <value> (<value> can also be given from stdin)",
            Short = "Puts the given key into the store",
            Long = """
                Puts the given key into the store.

                A <value> that begins with '-' would be taken for a flag; put '--' before it:

                $ put <key> -- <value>
                $ put -- <key> <value>

                Without a <value> on the command line (and without '--ignore-value') the value is
                read from standard input:

                $ cat file | put <key>
                """,
            Group = CommandGroup.KeyValue,
            Run = PutAsync,
        }),
        KvRequests.AddDeleteFlags(new Command
        {
            Use = "del [options] <key> [range_end]",
            Short = "Removes the specified key or range of keys [key, range_end)",
            Group = CommandGroup.KeyValue,
            Run = DeleteAsync,
        }).With(Flag.Bool(DeletionInParts.Flag, value: false, "delete a large range in several revisions, not atomically")),
        new Command
        {
            Use = "compaction [options] <revision>",
            Short = "Compacts the event history in etcd",
            Long = """
                Compacts the event history in etcd.

                The <revision> "now" stands for the newest one.
                """,
            Group = CommandGroup.KeyValue,
            Run = CompactAsync,
        }.With(Flag.Bool("physical", value: false, "'true' to wait for compaction to physically remove all old revisions")),
    ];

    private static async Task GetAsync(Invocation invocation)
    {
        RangeRequest request = KvRequests.Get(invocation.Flags);
        EtcdClient client = await invocation.ConnectAsync();
        var output = new RangeOutput(client.Kv, request, PrinterFor(invocation, request), invocation.Terminal);
        await output.PrintAsync(prefersPages: invocation.Flags.IsOn("stream"), invocation.Interrupted);
    }

    private static Printer PrinterFor(Invocation invocation, RangeRequest request)
    {
        if (request.CountOnly && invocation.Printer is not (FieldsPrinter or JsonPrinter))
            throw Invocation.BadArguments("--count-only is only for `--write-out=fields`");
        if (invocation.Flags.IsOn("print-value-only"))
        {
            if (invocation.Printer is not SimplePrinter simple)
                throw Invocation.BadArguments("print-value-only is only for `--write-out=simple`");
            simple.ValuesOnly = true;
        }
        return invocation.Printer;
    }

    private static async Task PutAsync(Invocation invocation)
    {
        PutRequest request = KvRequests.Put(invocation.Flags, invocation.Terminal.In);
        EtcdClient client = await invocation.ConnectAsync();
        invocation.Printer.Put(await client.Kv.PutAsync(request, invocation.Interrupted));
    }

    private static async Task DeleteAsync(Invocation invocation)
    {
        DeleteRangeRequest request = KvRequests.Delete(invocation.Flags, out bool isRange);
        bool isInParts = invocation.Flags.IsOn(DeletionInParts.Flag) && !request.RangeEnd.IsEmpty;
        if (isInParts && request.PrevKv)
            throw Invocation.BadArguments($"`--{DeletionInParts.Flag}` and `--prev-kv` cannot be set at the same time, choose one");
        if (isRange && !invocation.Flags.IsOn("range"))
        {
            IReadOnlyList<string> keys = invocation.Arguments;
            invocation.Terminal.Error.WriteLine(
                $"Warning: Keys between {GoString.Quote(keys[0])} and {GoString.Quote(keys[1])} will be deleted. Please interrupt the command within next 2 seconds to cancel. You can provide `--range` flag to avoid the delay.");
            invocation.Terminal.Error.Flush();
            await Task.Delay(s_timeToThink, invocation.Interrupted);
        }
        EtcdClient client = await invocation.ConnectAsync();
        invocation.Printer.Delete(isInParts
            ? await DeletionInParts.RunAsync(client, request, invocation.Interrupted)
            : await client.Kv.DeleteAsync(request, invocation.Interrupted));
    }

    private static async Task CompactAsync(Invocation invocation)
    {
        if (invocation.Arguments.Count != 1)
            throw Invocation.BadArguments("compaction command needs 1 argument");
        bool isNow = invocation.Arguments[0] == "now";
        if (!isNow && GoNumber.ParseProblem(invocation.Arguments[0], autoBase: false) is { } problem)
            throw new ExitException(ExitCode.Error, problem);
        EtcdClient client = await invocation.ConnectAsync();
        // Any read tells the revision. This key is the one that gives a user other than root the right to compact.
        long revision = isNow
            ? (await client.Kv.RangeAsync("compact_rev_key", invocation.Interrupted)).Header.Revision
            : GoNumber.Parse(invocation.Arguments[0], autoBase: false);
        try
        {
            await client.Kv.CompactAsync(revision, invocation.Flags.IsOn("physical"), invocation.Interrupted);
            invocation.Terminal.Out.WriteLine($"compacted revision {revision}");
        }
        catch (EtcdClientException failure) when (isNow && failure.Is(EtcdError.Compacted))
        {
            invocation.Terminal.Out.WriteLine($"revision {revision} is compacted already");
        }
    }
}
