using Etcd.Cli;
using Etcd.Client.V2;
using Etcdctl.Cli;
using Etcdctl.V2.Cli;

namespace Etcdctl.V2.Commands;

/// <summary><c>watch</c> and <c>exec-watch</c>.</summary>
internal static class WatchCommands
{
    public static V2Command[] All() =>
    [
        new V2Command("watch", "watch a key for changes")
        {
            ArgumentsText = "<key>",
            Flags =
            [
                Flag.Bool("forever", value: false, "forever watch a key until CTRL+C").AlsoCalled("f"), AfterIndex(),
                Flag.Bool("recursive", value: false, "returns all values for key and child keys").AlsoCalled("r"),
            ],
            Run = WatchAsync,
        },
        new V2Command("exec-watch", "watch a key for changes and exec an executable")
        {
            ArgumentsText = "<key> <command> [args...]",
            Flags = [AfterIndex(), Flag.Bool("recursive", value: false, "watch all values for key and child keys").AlsoCalled("r")],
            MostArguments = 2,
            Run = ExecuteAsync,
        },
    ];

    private static Flag AfterIndex() => Flag.Number("after-index", 0, "watch after the given index");

    private static async Task WatchAsync(V2Run run)
    {
        string key = run.Argument(0, "key required");
        V2Watcher watcher = await WatcherAsync(run, key);
        do
        {
            V2Response change = await NextOfKeyAsync(watcher, run.Interrupted);
            if (run.Flags.IsOn("recursive"))
                run.Terminal.Out.Write($"[{change.Action}] {change.Node.Key}\n");
            V2ResponsePrinter.Print(run, change);
            run.Terminal.Out.FlushOrExit();
        }
        while (run.Flags.IsOn("forever"));
    }

    private static async Task<V2Response> NextOfKeyAsync(V2Watcher watcher, CancellationToken cancellationToken)
    {
        V2Response change;
        do
            change = await watcher.NextAsync(cancellationToken);
        while (change.Node.IsDirectory);
        return change;
    }

    private static async Task ExecuteAsync(V2Run run)
    {
        const string Complaint = "key and command to exec required";
        string key = run.Argument(0, Complaint);
        run.Argument(1, Complaint);
        V2Watcher watcher = await WatcherAsync(run, key);
        using var broken = CancellationTokenSource.CreateLinkedTokenSource(run.Interrupted);
        string? problem = null;
        try
        {
            while (true)
            {
                V2Response change = await watcher.NextAsync(broken.Token);
                if (change.Node.IsDirectory)
                    run.Terminal.Error.Write($"Ignored dir {change.Node.Key} change\n");
                else
                    _ = StartAsync(change);
                run.Terminal.Error.Flush();
            }
        }
        catch (OperationCanceledException) when (problem is not null)
        {
            throw V2Run.Refused(problem);
        }

        // Not awaited: a slow command must not delay the next event.
        async Task StartAsync(V2Response change)
        {
            ChildEnd end = await ChildProcess.RunAsync(run.Terminal, [.. run.Arguments.Skip(1)], VariablesOf(change), stopping: default, run.Interrupted);
            run.Terminal.Out.Flush();
            if (end.HasStarted)
                return;
            problem = end.Problem;
            await broken.CancelAsync();
        }
    }

    private static async Task<V2Watcher> WatcherAsync(V2Run run, string key)
    {
        V2Client client = await run.ConnectAsync();
        run.StayUntilInterrupted();
        return client.Keys.Watch(key, (ulong)run.Flags.Number("after-index"), run.Flags.IsOn("recursive"));
    }

    private static Dictionary<string, string> VariablesOf(V2Response change) => new(StringComparer.Ordinal)
    {
        ["ETCD_WATCH_ACTION"] = change.Action,
        ["ETCD_WATCH_MODIFIED_INDEX"] = change.Node.ModifiedIndex.ToString(),
        ["ETCD_WATCH_KEY"] = change.Node.Key,
        ["ETCD_WATCH_VALUE"] = change.Node.Value,
    };
}
