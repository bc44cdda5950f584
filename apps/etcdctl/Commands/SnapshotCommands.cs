using System.Diagnostics;
using System.Runtime.CompilerServices;
using Etcd.Cli;
using Etcd.Client;
using Etcd.Foundation;
using Etcd.Foundation.Logging;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Rpc;
using Etcd.Protocol.Wire;
using Etcd.Restoring.Offline;
using Etcdctl.Cli;
using Etcdctl.Globals;
using SnapshotTarget = Etcdutl.SnapshotTarget;

namespace Etcdctl.Commands;

/// <summary><c>snapshot save</c>, and the commands for saved files, which belong to etcdutl.</summary>
internal static class SnapshotCommands
{
    private const string AllowStale = "allow-stale";

    // The client has the same limit for the connection, and knows why there is none. It must be the first to end the call.
    private static readonly TimeSpan s_timeToExplain = TimeSpan.FromMilliseconds(500);

    public static Command Create() => new Command
    {
        Use = "snapshot <subcommand>",
        Short = "Manages etcd node snapshots",
        Group = CommandGroup.Maintenance,
    }.Add(
        new Command
        {
            Use = "save <filename>",
            Short = "Stores an etcd node backend snapshot to a given file",
            Run = SaveAsync,
            CleansUp = true,
        }.With(Flag.Bool(AllowStale, value: false, "Save one member as it is, although it may lack writes, as after a lost quorum")),
        OfFiles("restore"),
        OfFiles("status"));

    // These commands belong to etcdutl since 3.6. They are kept here for older scripts.
    private static Command OfFiles(string name)
    {
        Command<Etcdutl.Invocation> command = Etcdutl.Commands.SnapshotCommands.Create().FindChild(name)!;
        return new Command
        {
            Use = command.Use,
            Short = command.Short,
            IsHidden = true,
            CleansUp = command.CleansUp,
            Run = async invocation =>
            {
                invocation.Terminal.Error.Write(ShellLine.Of($"hint: this is `etcdutl snapshot {name}` since etcd 3.6\n"));
                var run = new Etcdutl.Invocation(invocation.Globals, invocation.Terminal, invocation.Interrupted);
                await Etcdutl.Program.RunInAsync(invocation, () => command.Run!(run));
                invocation.End(run.Outcome);
            },
        }.With([.. command.Flags.All, .. Etcdutl.Invocation.GlobalFlags().Where(static flag => flag.Name != "write-out")]);
    }

    private static async Task SaveAsync(Invocation invocation)
    {
        if (invocation.Arguments.Count != 1)
            throw Invocation.BadArguments("snapshot save expects one argument");
        string path = invocation.Arguments[0];
        _ = invocation.Printer; // A wrong output format is reported before anything is sent.
        using CurrentMember.Finding source = invocation.Flags.IsOn(AllowStale)
            ? await TakeNamedMemberAsync(invocation)
            : await new CurrentMember(invocation, ClientSettings.From(invocation)).FindAsync();
        if (!invocation.Flags.IsOn(AllowStale))
            RequireCurrent(source, path, invocation);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(invocation.Interrupted);
        if (invocation.Globals.IsChanged("command-timeout"))
            limit.CancelAfter(invocation.Globals.Duration("command-timeout") + s_timeToExplain);
        using SnapshotTarget target = SnapshotTarget.Open(path, invocation.Terminal.Out);
        SnapshotResponse last;
        Logger log = ClientLog.For(invocation.Terminal);
        try
        {
            TimeSpan patience = invocation.Globals.Duration("command-timeout");
            last = await DownloadAsync(source.Client!, target, source.Endpoint, patience, log, limit.Token);
        }
        catch (OperationCanceledException) when (!invocation.Interrupted.IsCancellationRequested)
        {
            throw new ExitException(ExitCode.Interrupted, "context deadline exceeded");
        }
        catch (EtcdClientException refused)
        {
            throw new ExitException(ExitCode.Interrupted, Failure.Describe(refused));
        }
        // A gRPC proxy may have passed the check and the download to different members.
        if (SnapshotWarnings.Of(last) is [var doubt, ..] && source.State == CurrentMember.State.Current)
            throw new ExitException(ExitCode.Interrupted, $"the snapshot is not saved: {doubt}. To save it anyway, add --{AllowStale}");
        target.Keep();
        log.Info("saved", ("path", target.Path));
        // Standard output may be the snapshot itself.
        ByteWriter report = target.PartPath is null ? invocation.Terminal.Error : invocation.Terminal.Out;
        report.WriteLine($"Snapshot saved at {path}");
        if (last.Version.Length > 0)
            report.WriteLine($"Server version {last.Version}");
        foreach (string warning in SnapshotWarnings.Of(last))
            invocation.Terminal.Error.WriteLine($"warning: {warning}");
    }

    private static async Task<CurrentMember.Finding> TakeNamedMemberAsync(Invocation invocation)
    {
        ClientSettings settings = ClientSettings.From(invocation);
        // A member adds the others to its etcdctl.env, after itself.
        if (settings.Endpoints.Count > 1 && InviteCommands.IsManaged(invocation))
            settings = settings with { Endpoints = [settings.Endpoints[0]] };
        if (settings.Endpoints.Count != 1)
        {
            throw new ExitException(ExitCode.Interrupted,
                $"snapshot must be requested to one selected node, not multiple [{string.Join(' ', settings.Endpoints)}]");
        }
        EtcdClient client = await settings.ConnectAsync(invocation.Terminal, invocation.Interrupted);
        return new CurrentMember.Finding(settings.Endpoints[0], CurrentMember.State.Unconfirmed) { Client = client };
    }

    private static void RequireCurrent(CurrentMember.Finding source, string path, Invocation invocation)
    {
        switch (source.State)
        {
            case CurrentMember.State.Unusable:
                throw new ExitException(ExitCode.Interrupted, source.Problem);
            case CurrentMember.State.Unconfirmed:
                throw new ExitException(
                    ExitCode.Interrupted,
                    $"nothing was saved, because no endpoint is known to have all writes: {source.Problem}. Name other members in "
                    + $"--endpoints. To save a member that has lost the quorum, with the writes that it has, add --{AllowStale}");
            // Standard output may be redirected to a backup.
            case CurrentMember.State.Suspect when File.Exists(path) || SnapshotTarget.IsStandardOutput(path):
                throw new ExitException(
                    ExitCode.Interrupted,
                    $"nothing was saved, because this data must not replace a backup: {source.Problem}. "
                    + $"Name a file that does not exist, or add --{AllowStale}");
            case CurrentMember.State.Suspect:
                invocation.End(CommandOutcome.Incomplete($"this snapshot is a rescue, and not a current backup: {source.Problem}"));
                break;
        }
    }

    /// <returns>The last response.</returns>
    private static async Task<SnapshotResponse> DownloadAsync(
        EtcdClient client, SnapshotTarget target, string endpoint, TimeSpan patience, Logger log, CancellationToken cancellationToken)
    {
        var last = new SnapshotResponse();
        long started = Stopwatch.GetTimestamp();
        if (target.PartPath is { } part)
            log.Info("created temporary db file", ("path", part));
        log.Info("fetching snapshot", ("endpoint", endpoint));
        await foreach (SnapshotResponse piece in ReadWhenReadyAsync(client, patience, cancellationToken))
        {
            if (last.Blob.IsEmpty)
                target.RequireRoom(piece.Blob.Length + (long)piece.RemainingBytes);
            target.Write(piece.Blob.Span);
            last = piece;
        }
        SnapshotChecksum checksum = target.Flush(cancellationToken);
        if (!checksum.IsPresent)
            throw new ExitException(ExitCode.Interrupted, $"sha256 checksum not found [bytes: {checksum.Length}]");
        if (checksum.FindMismatch() is { } mismatch)
            throw new ExitException(ExitCode.Interrupted, $"the snapshot was damaged on its way and is not saved: {mismatch}");
        log.Info("fetched snapshot", ("endpoint", endpoint), ("size", ByteCount.Format((ulong)checksum.Length)),
            ("took", Stopwatch.GetElapsedTime(started)), ("etcd-version", last.Version));
        return last;
    }

    /// <summary>Reads a snapshot. A member that has no data yet is asked again, because Go's etcd lets the call wait.</summary>
    private static async IAsyncEnumerable<SnapshotResponse> ReadWhenReadyAsync(
        EtcdClient client, TimeSpan patience, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        for (long started = Stopwatch.GetTimestamp(); ;)
        {
            await using var pieces = client.Maintenance.SnapshotAsync(cancellationToken).GetAsyncEnumerator(cancellationToken);
            bool hasPiece;
            try
            {
                hasPiece = await pieces.MoveNextAsync();
            }
            catch (EtcdClientException early) when (early.Is(EtcdError.NotReady) && Stopwatch.GetElapsedTime(started) < patience)
            {
                continue; // The member delays this rejection, so no pause is needed.
            }
            for (; hasPiece; hasPiece = await pieces.MoveNextAsync())
                yield return pieces.Current;
            yield break;
        }
    }
}
