using Etcd.Archive.Recovery;
using Etcd.Cli;
using Etcd.Encryption;
using Etcd.Foundation.Files;
using Etcd.Offline;
using Etcd.Offline.Restore;
using Etcd.Pki.Text;
using Etcd.Protocol.Raft;
using Etcd.Restoring;
using Etcd.Settings;
using Etcd.Store.Membership;

namespace Etcdutl.Restore;

/// <summary><c>restore</c> (docs/adr/0045-restore-in-one-command.md).</summary>
internal static class RestoreCommand
{
    public static Command Create() => new Command
    {
        Use = "restore <archive url | snapshot file> [--rev N | --at TIME]",
        Short = "Replaces a stopped member's data with a backup; run it on every member",
        Run = ExplainAsync,
        CleansUp = true,
    }.With(
    [
        .. MomentFlags.All(),
        .. RestoredMember.Flags(),
        OpenArchive.PlainFlag(),
        Flag.Text(RestoreSource.Point, "", "The point that another member was restored to, as its restore printed it"),
        .. RestoreSource.Flags(),
    ]);

    private static async Task ExplainAsync(Invocation invocation)
    {
        try
        {
            await RunAsync(invocation);
        }
        catch (IOException problem)
        {
            throw new OfflineException(
                $"cannot restore: {problem.Message}",
                "the old data is untouched. Its disk needs room for the new database beside it, and 64 MB for the log", problem);
        }
    }

    private static async Task RunAsync(Invocation invocation)
    {
        FlagSet flags = invocation.Flags;
        CheckArguments(invocation);
        RecoveryTarget moment = MomentFlags.Read(invocation);
        RestorePoint? pinned = flags.IsChanged(RestoreSource.Point) ? RestorePoint.Parse(flags.Text(RestoreSource.Point)) : null;
        long bump = RestoreSource.ReadBump(flags);
        string? given = flags.IsChanged(MemberSettings.InitialCluster) ? flags.Text(MemberSettings.InitialCluster) : null;
        var member = RestoredMember.Read(invocation);
        MemberChoice.CheckEarly(member, given);
        LocalMember.UseVariables(member.Variables, invocation.Terminal);

        Keyring keys = KeyFlag.Read(invocation, member.EncryptionKey, member.Variables);
        FileOwner? placeOwner = DataOwner.OfPlace(member.DataDirectory);
        using var replacement = new MemberReplacement(Invocation.Files, member.DataDirectory, member.WalDirectory);
        FileOwner? owner = DataOwner.Choose(member.Unit, replacement, placeOwner);
        var restore = new MemberRestore(Invocation.Files, replacement.Draft, invocation.Interrupted) { Keys = keys };
        RestoreSource source = RestoreSource.IsArchive(invocation.Arguments[0])
            ? await FromArchiveAsync(invocation, moment, pinned, restore, replacement, bump)
            : RestoreSource.FromSnapshot(invocation, invocation.Arguments[0], restore, bump);
        CheckRevision(replacement.OldRevision, source, isPinned: pinned is not null);
        InitialCluster cluster = MemberChoice.Choose(member, given, source.Content.Members);
        if (!cluster.TryMakeMembers(source.Token, out IReadOnlyList<StoredMember>? members, out string? error))
            throw new OfflineException(error);
        restore.Removed = source.Content.Removed;
        MemberMetadata ids = restore.Write(members, member.Name, source.Revision, source.V2, source.Content.Version);
        source.Claim.Write(Invocation.Files, replacement.DraftMember);
        invocation.Interrupted.ThrowIfCancellationRequested();
        IReadOnlyList<string> asides = replacement.Complete(TimeProvider.System.GetUtcNow(), path => owner?.Take(path));

        ByteWriter output = invocation.Terminal.Out;
        output.WriteLine($"Restored {source.Moment}");
        output.WriteLine($"  member    {member.Name} ({ids.NodeId:x}), from {member.Origin}");
        output.WriteLine($"  cluster   {ids.ClusterId:x}: {cluster}");
        output.WriteLine($"  data      {member.DataDirectory}{(member.WalDirectory.Length > 0 ? $", log in {member.WalDirectory}" : "")}"
            + (owner is { } user ? $", owner {user.Name}" : ""));
        output.WriteLine($"  old data  {(asides.Count > 0 ? string.Join(", ", asides) : "none")}");
        if (keys.Current is { } key)
            output.WriteLine($"  encrypted for {key.Envelope.KeyNames}; the member needs that key in --encryption-key");
        if (member.ManagesCertificates)
            output.WriteLine("  clients   as in the backup; repeat each later `etcdctl client add` and `etcdctl client remove`");
        IEnumerable<string> content = ContentText.Of(source.Content, source.V2, source.Revision);
        foreach (string line in content.Concat(DescribeNextSteps(invocation, member, source, cluster)))
            output.WriteLine(line);
    }

    private static async Task<RestoreSource> FromArchiveAsync(
        Invocation invocation, RecoveryTarget moment, RestorePoint? pinned, MemberRestore restore, MemberReplacement replacement, long bump)
    {
        using OpenArchive archive = await OpenArchive.OpenAsync(invocation, invocation.Arguments[0]);
        archive.Keys = restore.Keys;
        if (pinned is not null)
        {
            ArchiveGuards.CheckPoint(archive, pinned, invocation.Flags.Text(RestoreSource.Point));
            moment = new RecoveryTarget { Timeline = pinned.Timeline, Index = pinned.Index };
        }
        ArchiveGuards.WarnIfWritten(archive, pinned);
        RecoveryPlan plan = await archive.PlanAsync(moment);
        if (moment.Timeline is null && replacement.OldMember is { } old)
            ArchiveGuards.CheckIsOwn(archive, plan.Timeline, old);
        return RestoreSource.FromReplay(archive, plan, await archive.ReplayAsync(plan, replacement.Draft.Database), restore, pinned, bump);
    }

    private static void CheckArguments(Invocation invocation)
    {
        MomentFlags.RequireArguments(invocation, 1, "etcdutl restore (ARCHIVE-URL | SNAPSHOT-FILE) [--rev N | --at TIME]");
        invocation.RequireSimpleFormat();
        RestoreSource.CheckFlags(invocation.Flags, invocation.Arguments[0]);
    }

    /// <summary>Clients that saw a higher revision would miss every change up to it.</summary>
    private static void CheckRevision(long? old, RestoreSource source, bool isPinned)
    {
        if (old is not { } reached || reached <= source.Revision)
            return;
        long needed = RestorePoint.Raise(reached, RestorePoint.UsualBump);
        throw new OfflineException(
            $"this member's present data has revision {reached}, and the restored cluster would continue at {source.Revision}",
            (isPinned ? "if it has already run in the restored cluster, replace it with `etcdctl member remove` and `add`. Otherwise " : "")
            + $"restore all members, the first one with --{RestoreSource.Bump} {needed}");
    }

    private static IEnumerable<string> DescribeNextSteps(
        Invocation invocation, RestoredMember member, RestoreSource source, InitialCluster cluster)
    {
        string how = member.Unit is not { } unit ? "" : $": systemctl start --no-block {Path.GetFileNameWithoutExtension(unit.Name)}";
        FlagSet flags = invocation.Flags;
        string[] others = [.. cluster.PeerUrlsByName.Keys.Where(name => name != member.Name)];
        if (others.Length == 0 || flags.IsChanged(RestoreSource.Point))
        {
            yield return $"Start the member{how}";
            yield break;
        }
        string CommandFor(string other) => $"  etcdutl restore {ShellWord.Quote(invocation.Arguments[0])}{source.Pin}" + string.Concat(
            RestoredMember.Flags().Select(static flag => flag.Name)
                .Where(name => name == MemberSettings.InitialCluster || flags.IsChanged(name))
                .Select(name => $" --{name} " + ShellWord.Quote(name switch
                {
                    MemberSettings.Name => other,
                    MemberSettings.PeerUrls => string.Join(',', cluster.PeerUrlsByName[other]),
                    MemberSettings.InitialCluster => cluster.ToString(),
                    _ => flags.Text(name),
                }))) + KeyFlag.Repeat(flags);
        yield return $"On {string.Join(", ", others)} run this, with the paths of that member:";
        foreach (string command in others.Select(CommandFor).Distinct())
            yield return command;
        yield return $"Then start all members{how}";
    }
}
