using Etcd.Archive;
using Etcd.Archive.Recovery;
using Etcd.Cli;
using Etcd.Cli.Text;
using Etcd.Encryption;
using Etcd.Foundation;
using Etcd.Foundation.Platform;
using Etcd.Foundation.Remedies;
using Etcd.Restoring;
using Etcd.Restoring.Job;
using Etcd.Settings;
using Etcd.Store.Membership;

namespace Etcdutl.Restore;

/// <summary><c>restore</c> (docs/adr/0071-one-restore.md).</summary>
internal static class RestoreCommand
{
    public static Command Create() => new Command
    {
        Use = "restore <archive url | snapshot file> [--rev N | --at TIME]",
        Short = "Replaces a stopped member's data with a backup; run it on every member",
        Long = """
            Replaces a stopped member's data with a backup; run it on every member. This is the recommended restore, from an
            archive and from a snapshot file. It reads the member's settings, and keeps the cluster's version.
            It fences the old cluster through its archive, so add --copy for a trial.
            Use `etcdutl snapshot restore` instead only in scripts that were written for Go's etcdutl.
            """,
        AlwaysShowsLong = true,
        IsOwn = true,
        Run = ExplainAsync,
        CleansUp = true,
    }.With(
    [
        .. MomentFlags.All(),
        .. RestoredMember.Flags(),
        OpenArchive.PlainFlag(),
        Flag.Text(RestoreFlags.Point, "", "The point that another member was restored to, as its restore printed it"),
        Flag.Bool(
            RestoreFlags.ReviveClients, value: false,
            "Bring back the clients, users, keys, root roles and passwords that a managed cluster has ended since"),
        Flag.Bool(RestoreFlags.Copy, value: false, "Make a copy for a trial, which neither fences the original nor writes to its archive"),
        .. RestoreFlags.All(),
    ]);

    private static async Task ExplainAsync(Invocation invocation)
    {
        try
        {
            await RunAsync(invocation);
        }
        catch (IOException problem)
        {
            throw UntouchedData.Explain("restore", problem, "the new database beside it");
        }
    }

    private static async Task RunAsync(Invocation invocation)
    {
        FlagSet flags = invocation.Flags;
        CheckArguments(invocation);
        RecoveryTarget moment = MomentFlags.Read(invocation);
        (long bump, Fencing fencing) = (RestoreFlags.ReadBump(flags), RestoreFlags.ReadFencing(flags));
        string? given = flags.IsChanged(MemberSettings.InitialCluster) ? flags.Text(MemberSettings.InitialCluster) : null;
        var member = RestoredMember.Read(invocation);
        MemberChoice.CheckEarly(member, given);
        LocalMember.UseVariables(member.Variables, invocation.Terminal);

        Keyring keys = KeyFlag.Read(invocation, member.EncryptionKey, member.Variables);
        using IObjectStore? store = RestoreFlags.OpenStore(invocation, invocation.Arguments[0], member.ArchiveUrl);
        RestoreSource source = RestoreFlags.ReadSource(invocation, invocation.Arguments[0], moment, store);
        InitialCluster ChooseMembers(IReadOnlyList<StoredMember> old)
        {
            InitialCluster chosen = MemberChoice.Choose(member, given, old);
            if (!flags.IsOn(RestoreFlags.Copy))
                MemberChoice.RejectLoneMember(member, given, old, chosen);
            return chosen;
        }
        var request = new RestoreJobRequest(source, member.DataDirectory, NewMembers.Together(member.Name, ChooseMembers))
        {
            WalDirectory = member.WalDirectory,
            Bump = bump,
            KeepsMemberCertificates = true,
            RevivesClients = flags.IsOn(RestoreFlags.ReviveClients),
            ComparesOldData = true,
            DiscardsLaterWrites = flags.IsOn(RestoreFlags.DiscardLater),
            IsCopy = flags.IsOn(RestoreFlags.Copy),
            Fencing = fencing,
        };
        FinishedRestore finished = await FinishedRestore.RunAsync(invocation, request, keys, member.Unit);
        (RestoreReport report, FileOwner? owner, IReadOnlyList<string> asides) = finished;

        InitialCluster cluster = ChooseMembers(report.Data.Content.Members);
        ByteWriter output = invocation.Terminal.Out;
        output.WriteLine($"Restored {report.Data.DescribeMoment(new LocalTime(invocation.Terminal).Zone)}");
        output.WriteLine($"  member    {member.Name} ({report.MemberId:x}), from {member.Origin}");
        output.WriteLine($"  cluster   {report.ClusterId:x}: {cluster}");
        output.WriteLine($"  data      {member.DataDirectory}{(member.WalDirectory.Length > 0 ? $", log in {member.WalDirectory}" : "")}"
            + (owner is { } user ? $", owner {user.Name}" : ""));
        output.WriteLine($"  old data  {(asides.Count > 0 ? string.Join(", ", asides) : "none")}");
        if (finished.Fenced.Count > 0)
            output.WriteLine($"  fence     set for timeline {string.Join(", ", finished.Fenced)}");
        if (keys.Current is { } key)
            output.WriteLine($"  encrypted for {key.Envelope.KeyNames}; the member needs that key in --encryption-key");
        if (member.ManagesCertificates && report.Setup is null && !flags.IsChanged(RestoreFlags.Point))
            output.WriteLine(ContentText.UnknownClients);
        foreach (string name in report.Data.Content.Members.Where(static old => old is { IsLearner: true, IsStarted: true })
            .Select(static old => old.Name).Except(cluster.PeerUrlsByName.Keys))
        {
            string add =
                member.ManagesCertificates ? ShellLine.Of($"etcdctl member invite {name:operand}") : "etcdctl member add --learner";
            output.WriteLine(TerminalText.Printable(
                $"  learner   {name} is left out. Stop it, move its data away, and add it again with `{add}`"));
        }
        foreach (string line in ContentText.Of(report.Data).Concat(DescribeNextSteps(invocation, member, report.Data, cluster)))
            output.WriteLine(TerminalText.Printable(line));
        if (keys.Current is { } written && member.EncryptionKey is [_, ..] own && flags.IsChanged(KeyFlag.Name))
            CheckMembersKey(invocation, written.Envelope, own, member.Variables);
    }

    /// <summary>The flag may have named a recovery key or a former one. A source that this user cannot reach tells nothing.</summary>
    private static void CheckMembersKey(Invocation invocation, Envelope written, string own, IReadOnlyDictionary<string, string>? variables)
    {
        try
        {
            using Keyring keys = KeyFlag.Open(invocation.Terminal, own, ofMember: null, variables);
            keys.Check(written, "the restored data", invocation.Interrupted);
        }
        catch (KeyException failure) when (failure.Error == KeyError.Wrong)
        {
            invocation.End(CommandOutcome.Incomplete(
                "the member would not start, because its own key does not open the restored data. Add the key of this restore to its "
                + "--encryption-key, after a comma, until `etcdctl encryption status` says done"));
        }
        catch (KeyException)
        {
            // The report names the key that the member needs.
        }
    }

    private static void CheckArguments(Invocation invocation)
    {
        MomentFlags.RequireArguments(invocation, 1, "etcdutl restore (ARCHIVE-URL | SNAPSHOT-FILE) [--rev N | --at TIME]");
        invocation.RequireSimpleOrJson();
        RestoreFlags.Check(invocation.Flags, invocation.Arguments[0]);
    }

    /// <summary>The flags with which another member restores the same data.</summary>
    private static string PinOf(SourceData data, FlagSet flags)
    {
        string IfOn(string name) => flags.IsOn(name) ? $" --{name}" : "";
        string bump = flags.IsChanged(RestoreFlags.Bump) ? $" --{RestoreFlags.Bump} {flags.Number(RestoreFlags.Bump)}" : "";
        string kind = IfOn(RestoreFlags.NoFence) + IfOn(RestoreFlags.Copy) + IfOn(RestoreFlags.DiscardLater);
        return data.Point is { } point
            ? $" --{RestoreFlags.Point} {point}{IfOn(OpenArchive.AllowPlain)}{kind}"
            : bump + IfOn(RestoreFlags.SkipHashCheck) + IfOn(RestoreFlags.IgnoreLog) + kind;
    }

    private static IEnumerable<string> DescribeNextSteps(
        Invocation invocation, RestoredMember member, SourceData data, InitialCluster cluster)
    {
        string how = member.Unit is not { } unit ? ""
            : $": {SystemdService.Command("start --no-block", Path.GetFileNameWithoutExtension(unit.Name))}";
        FlagSet flags = invocation.Flags;
        string[] others = [.. cluster.PeerUrlsByName.Keys.Where(name => name != member.Name)];
        if (others.Length == 0 || flags.IsChanged(RestoreFlags.Point))
        {
            yield return $"Start the member{how}";
            yield break;
        }
        string pin = PinOf(data, flags);
        string CommandFor(string other) => ShellLine.Of($"  etcdutl restore {invocation.Arguments[0]:path}{pin:ready}") + string.Concat(
            RestoredMember.Flags().Select(static flag => flag.Name)
                .Where(name => name == MemberSettings.InitialCluster || flags.IsChanged(name))
                .Select(name => ShellLine.Of($" --{name} {ValueFor(other, name)}"))) + KeyFlag.Repeat(flags);
        string ValueFor(string other, string flag) => flag switch
        {
            MemberSettings.Name => other,
            MemberSettings.PeerUrls => string.Join(',', cluster.PeerUrlsByName[other]),
            MemberSettings.InitialCluster => cluster.ToString(),
            _ => flags.Text(flag),
        };
        yield return $"On {string.Join(", ", others)} run this, with the paths of that member:";
        foreach (string command in others.Select(CommandFor).Distinct())
            yield return command;
        yield return $"Then start all members{how}";
    }
}
