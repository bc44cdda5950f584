using Etcd.Cli;
using Etcd.Client;
using Etcdctl.Cli;
using Etcdctl.Commands.Archive;

namespace Etcdctl.Commands.Encryption;

/// <summary><c>encryption status</c> and <c>encryption rotate</c>.</summary>
internal static class EncryptionCommands
{
    private const string Wait = "wait";

    public static Command Create() => new Command
    {
        Use = "encryption <subcommand>",
        Short = "Checks and rotates the encryption of members that run with --encryption-key",
        IsOwn = true,
        Group = CommandGroup.Maintenance,
    }.Add(
        new Command
        {
            Use = "status",
            Short = "Shows for every member whether all its files are encrypted, and with which key",
            Long = """
                Asks every member of the cluster, and prints its state, its keys, and each problem with its fix.

                Exit code 0: every member is done; 1: one is off, rewriting, failing or unreachable; 3: all are done, but
                their keys differ, or the archive has readable data or cannot be read. --write-out=json is for programs.
                """,
            Run = static run => StatusAsync((Invocation)run),
            CheckArguments = NoArguments,
        }.With(Flag.Bool(Wait, value: false, "Wait while a member is rewriting its files")),
        new Command
        {
            Use = "rotate",
            Short = "Gives every member a new data key, one member after the other",
            Run = static run => RotateAsync((Invocation)run),
            CheckArguments = NoArguments,
        }.With(Flag.Bool(Wait, value: true, "Wait until each member has rewritten its files")));

    private static string? NoArguments(IReadOnlyList<string> arguments) =>
        arguments.Count == 0 ? null : "this command accepts no arguments";

    private static async Task StatusAsync(Invocation invocation)
    {
        invocation.RequireSimpleOrJson();
        var cluster = new ClusterEncryption(invocation, await invocation.ConnectAsync());
        MemberEncryption[] members = await cluster.AskAllAsync();
        if (invocation.Flags.IsOn(Wait))
        {
            for (int i = 0; i < members.Length; i++)
                members[i] = await cluster.WaitAsync(members[i]);
        }
        var report = new EncryptionReport(await Task.WhenAll(members.Select(cluster.WaitForArchiveAsync)));
        invocation.Report(() => report.ToText(TimeProvider.System.GetUtcNow()), report.ToJson);
        invocation.End(report.Outcome);
    }

    private static async Task RotateAsync(Invocation invocation)
    {
        invocation.RequireSimpleOrJson();
        bool waits = invocation.Flags.IsOn(Wait);
        EtcdClient client = await invocation.ConnectAsync();
        var cluster = new ClusterEncryption(invocation, client);
        MemberEncryption[] members = await cluster.AskAllAsync();
        if (Array.Find(members, static member => member.Status is not { Location.Length: > 0 }) is { } unfit)
        {
            string fix = unfit.State == EncryptionState.Unreachable
                ? $"; if it is down, start it. If it cannot start, as when its key is lost, run: etcdctl member remove {unfit.Id:x}"
                : "";
            throw new ExitException(ExitCode.Error, $"no key was rotated: {unfit.Summary}{fix}");
        }
        for (int i = 0; i < members.Length; i++)
        {
            try
            {
                members[i] = await cluster.RotateAsync(members[i]);
            }
            catch (EtcdClientException failure)
            {
                throw Stopped(members[i].Name, failure.Message);
            }
            members[i] = waits ? await cluster.WaitAsync(members[i]) : members[i];
            if (waits && members[i].State != EncryptionState.Done)
                throw Stopped(members[i].Name, members[i].Trouble);
            if (!invocation.WritesJson)
                invocation.Terminal.Out.Write($"{members[i].Summary}, with the new data key {members[i].Status!.DataKeyId}\n");
            invocation.Terminal.Out.Flush();
        }
        if (waits)
            await new ArchiveWait(invocation, client) { NeedsNewBase = true }.RunAsync("would need the earlier keys");
        var report = new EncryptionReport(members);
        invocation.Report(static () => "", report.ToJson);
        if (!invocation.WritesJson)
            invocation.Terminal.Error.Write(report.WarningLines);
    }

    private static ExitException Stopped(string member, string reason) =>
        new(ExitCode.Error, $"the rotation stopped at {member}: {reason}; run it again when `etcdctl doctor` finds that member healthy");
}
