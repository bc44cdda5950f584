using Etcd.Cli;
using Etcd.Cli.Text;
using Etcd.Client;
using Etcd.Protocol.Rpc;
using Etcdctl.Cli;

namespace Etcdctl.Commands;

/// <summary><c>lock</c>: holds a named lock until interrupted, or while a command runs.</summary>
internal static class LockCommand
{
    public static Command Create() => new Command
    {
        Use = "lock <lockname> [exec-command arg1 arg2 ...]",
        Short = "Acquires a named lock",
        Group = CommandGroup.Concurrency,
        Run = RunAsync,
        CleansUp = true,
    }.With(
        Flag.Number("ttl", 10, "timeout for session", "int"),
        Flag.Bool("stop-on-loss", value: true, "stop the command when the lock is lost"));

    private static async Task RunAsync(Invocation invocation)
    {
        IReadOnlyList<string> arguments = invocation.Arguments;
        if (arguments.Count == 0)
            throw Invocation.BadArguments("lock takes a lock name argument and an optional command to execute");
        EtcdClient client = await invocation.ConnectAsync();
        await using Session session = await Session.StartAsync(client, invocation.Flags.Number("ttl"), invocation.Interrupted);
        var mutex = new EtcdMutex(session, arguments[0]);
        try
        {
            await mutex.LockAsync(invocation.Interrupted);
        }
        catch (OperationCanceledException)
        {
            throw new ExitException(ExitCode.Error, "context canceled");
        }
        if (arguments.Count > 1)
        {
            await ExecuteAsync(invocation, [.. arguments.Skip(1)], session, mutex);
            return;
        }
        RangeResponse held = await client.Kv.RangeAsync(KeyRange.One(mutex.Key), invocation.Interrupted);
        if (held.Kvs.Count == 0)
            throw new ExitException(ExitCode.Error, "lock lost on init");
        invocation.Printer.Get(held);
        invocation.Terminal.Out.FlushOrExit();
        if (await SessionEnd.WaitAsync(session, invocation.Interrupted))
            throw new ExitException(ExitCode.Error, "session expired");
        await SessionEnd.GiveUpAsync(mutex.UnlockAsync);
    }

    // The lock is held until the command ends, even if etcdctl is interrupted: Ctrl-C reaches both processes.
    private static async Task ExecuteAsync(Invocation invocation, IReadOnlyList<string> command, Session session, EtcdMutex mutex)
    {
        CancellationToken stopping = invocation.Flags.IsOn("stop-on-loss") ? session.Lost : CancellationToken.None;
        ChildEnd end = await ChildProcess.RunAsync(invocation.Terminal, command, new Dictionary<string, string>(StringComparer.Ordinal)
        {
            ["ETCD_LOCK_KEY"] = GoString.Decode(mutex.Key.Span),
            ["ETCD_LOCK_REV"] = $"{mutex.Header!.Revision}",
        }, stopping, CancellationToken.None);
        if (stopping.IsCancellationRequested)
            throw new ExitException(ExitCode.Error, $"session expired: {command[0]} was stopped, because another client may hold the lock now");
        if (session.Lost.IsCancellationRequested)
            invocation.Terminal.Error.WriteLine($"Warning: session expired: the lock was lost while {command[0]} ran");
        else
            await SessionEnd.GiveUpAsync(mutex.UnlockAsync);
        if (end.Problem is { } failure)
            throw new ExitException(end.ExitCode, failure);
    }
}
