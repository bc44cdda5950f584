using Etcd.Archive.Forks;
using Etcd.Cli.Text;
using Etcd.Foundation;
using Etcd.Foundation.Remedies;
using Etcd.Protocol.Rpc;
using Etcd.Restoring;
using Etcd.Restoring.Job;
using Etcd.Restoring.Offline.Recover;
using Etcd.Settings;
using Etcd.Store.AtRest;
using Etcd.Store.Membership;
using Etcdutl.Restore;

namespace Etcdutl.Recover;

/// <summary>What <c>recover</c> tells the operator.</summary>
internal static class RecoveryText
{
    public static string Table(SurvivorSet survivors)
    {
        IReadOnlyList<string> RowOf(Survivor each) =>
        [
            each.Name.Length > 0 ? TerminalText.Printable(each.Name) : "unknown", $"{each.MemberId:x}", $"{each.Term}",
            $"{each.LastIndex} (term {each.LastTerm})", $"{each.CommittedIndex}",
            each.IsDamaged ? "damaged" : $"{each.Revision}" + (each.UnappliedEntries > 0 ? $" + {Entries(each.UnappliedEntries)}" : ""),
            survivors.DirectoryOf(each)?.DataDirectory ?? "summary",
        ];
        return TextTable.Render(["member", "id", "term", "last index", "committed", "revision", "from"], [.. survivors.All.Select(RowOf)]);
    }

    /// <summary>What a recovery from this survivor keeps, loses, and leaves uncertain.</summary>
    /// <param name="archive">Null if none was compared.</param>
    public static IEnumerable<string> Consequences(
        SurvivorDirectory source, IReadOnlyList<Survivor> all, ArchiveComparison? archive, LocalTime time)
    {
        IEnumerable<string> lines = archive switch
        {
            null => OfSurvivors(source, all),
            { Plan: { } plan } =>
            [
                $"  archive    is ahead of this survivor, so the data comes from there, up to {time.Print(plan.Time)}",
                "  uncertain  writes after that moment are lost; nothing here tells whether there were any",
            ],
            { IsForeign: true } =>
                [.. OfSurvivors(source, all), "  archive    belongs to another cluster; the new cluster will not write to it"],
            _ => [.. OfSurvivors(source, all), "  archive    has no write that this survivor lacks"],
        };
        if (archive?.Own is null && source.Content!.Users.Count > 0)
            lines = lines.Append("  clients    as this survivor knew them; repeat each later `etcdctl client remove` and `user delete`");
        return lines.Concat(Warnings(source, isFromArchive: archive?.Plan is not null).Select(static text => $"  warning    {text}"));
    }

    /// <summary>Whether the survivor knows of a fence that was not lifted.</summary>
    public static bool IsFenced(SurvivorDirectory source)
    {
        ulong clusterId = source.Survivor!.ClusterId;
        var fences = new FenceRoles(clusterId);
        IEnumerable<string> seen =
            MemberLayout.FencesIn(Invocation.Files.List(Path.Combine(source.DataDirectory, MemberLayout.Member)), clusterId);
        return fences.RecordedIn(source.Content!.Roles).Concat(seen).Select(fences.Lifted).Except(source.Content.Roles).Any();
    }

    /// <summary>The survivors with entries that the chosen one lacks, and that may have been acknowledged.</summary>
    public static Survivor[] FresherThan(Survivor chosen, IReadOnlyList<Survivor> all) =>
        [.. all.Where(each => !chosen.HasCommittedOf(each) || IsAhead(each, chosen))];

    private static IEnumerable<string> Warnings(SurvivorDirectory source, bool isFromArchive)
    {
        Survivor chosen = source.Survivor!;
        string folder = Path.Combine(source.DataDirectory, MemberLayout.Member);
        if (source.Members.All(member => member.Id != chosen.MemberId))
        {
            yield return "this survivor was not a member when it stopped: "
                + (isFromArchive ? "check that its cluster does not run without it" : "it lacks every write since its removal");
        }
        else if (Invocation.Files.FileExists(Path.Combine(folder, MemberLayout.Removed)))
        {
            yield return "this survivor was told that it is removed: check that no cluster runs without it";
        }
        if (source.Content!.Alarms.Contains(AlarmType.Corrupt))
            yield return "the cluster had a CORRUPT alarm: its members' data differed, and this copy may be the wrong one";
        if (IsFenced(source))
            yield return "this cluster is fenced: a restored cluster has replaced it, and the recovered one will take writes beside that";
    }

    private static IEnumerable<string> OfSurvivors(SurvivorDirectory source, IReadOnlyList<Survivor> all)
    {
        Survivor chosen = source.Survivor!;
        if (chosen.LastIndex - chosen.CommittedIndex is > 0 and var tail)
        {
            yield return $"  kept       {Entries(tail)} after its committed index: such a write may have been acknowledged, or timed out";
        }
        Survivor[] fresher = FresherThan(chosen, all);
        // Logs with the same last entry are equal.
        foreach (var same in all.Where(each => chosen.CountMissingOf(each) > 0).GroupBy(static each => (each.LastTerm, each.LastIndex)))
        {
            Survivor other = same.MaxBy(fresher.Contains)!;
            string holders = TerminalText.Printable(string.Join(" and ", same.Select(static each => each.Title)));
            string entries = $"{Entries(chosen.CountMissingOf(other))} that only {holders} {(same.Count() == 1 ? "has" : "have")}";
            yield return fresher.Contains(other)
                ? $"  lost       {entries}, whose database is damaged; they may have been acknowledged"
                : $"  dropped    {entries}: a later leader replaced them, so they were never acknowledged";
        }

        StoredMember[] voters = [.. source.Members.Where(static member => !member.IsLearner)];
        ulong[] compared = [.. all.Where(static each => !each.HasLostEntries).Select(static each => each.MemberId)];
        string absent = string.Join(", ", voters.Where(voter => !compared.Contains(voter.Id)).Select(TitleOf));
        if (!SurvivorChoice.MeetEveryQuorum(compared, [.. voters.Select(static voter => voter.Id)]))
            yield return $"  uncertain  {absent} may have committed writes that this data lacks";
        else if (source.HasUncommittedMembership)
            yield return "  uncertain  the membership was changing, so members that are not compared here may have had later writes";
        else if (fresher.Length == 0)
            yield return "  lost       no acknowledged write: each one reached at least one of these survivors";

        int sound = voters.Count(voter => all.Any(each => each.MemberId == voter.Id && !each.IsDamaged));
        if (sound > voters.Length / 2)
            yield return $"  note       {sound} of {voters.Length} voters are a quorum: if they can be started, no recovery is needed";
    }

    /// <param name="others">The members of the lost cluster that are not in the new one.</param>
    public static IEnumerable<string> NextSteps(RestoredMember? own, Place place, StoredMember self, IReadOnlyList<StoredMember> others)
    {
        string wal = place.Wal.Length > 0 ? ShellLine.Of($" --wal-dir {place.Wal}") : "";
        yield return own switch
        {
            { Unit: { } unit } => $"Start the member:\n  {SystemdService.Command("start", Path.GetFileNameWithoutExtension(unit.Name))}",
            { ConfigFile: { } file } => ShellLine.Of($"Start the member:\n  etcd --config-file {file}"),
            _ => $"Start the member at {string.Join(',', self.PeerUrls)}, with its other settings as they were:\n"
                + ShellLine.Of($"  etcd --name {self.Name} --data-dir {place.Data}{wal:ready}"),
        };
        if (others.Count == 0)
            yield break;
        yield return "Keep the other members stopped: a quorum of them would go on as a second cluster.";
        yield return "Then add them one at a time, after moving each one's DATA-DIR/member away, and the files in its --wal-dir:";
        foreach (StoredMember other in others)
        {
            string name = other.IsStarted ? other.Name : "NAME", urls = string.Join(',', other.PeerUrls);
            string remark = other.IsStarted ? "" : $"    # the member at {TerminalText.Printable(urls)} has not published its name";
            yield return own is { ManagesCertificates: true }
                ? ShellLine.Of($"  etcdctl member invite {name:operand}") + remark
                : ShellLine.Of($"  etcdctl member add {ShellLine.Operand(name, $"--learner --peer-urls {urls}"):ready}") + remark;
        }
        yield return own is { ManagesCertificates: true }
            ? "The lost machines' disks have the CAs' keys. If somebody else may have those disks, replace the CAs afterwards, unless "
                + "those keys are sealed under a key that stayed safe. "
                + "Every client then needs a new certificate: etcdctl pki rotate --stolen"
            : "Promote each with `etcdctl member promote ID` before adding the next, unless --auto-promote-learners does.";
    }

    /// <summary>With an empty record, a quorum of the old volumes that starts first would put its cluster in again.</summary>
    public static IEnumerable<string> NextStepsOfPod(RecordSecret secret, ulong clusterId) =>
    [
        "Name the new cluster in the StatefulSet's Secret, and then start the pods. The others join by themselves.",
        $"  {secret.CommandToRecord(clusterId)}",
    ];

    public static IEnumerable<string> NextStepsOfPodWithoutRecord =>
    [
        "Delete the volume claims of all other pods: nothing tells those that their cluster was replaced.",
        "Then start the pods. The others join by themselves.",
    ];

    private static bool IsAhead(Survivor one, Survivor other) =>
        (one.LastTerm, one.LastIndex).CompareTo((other.LastTerm, other.LastIndex)) > 0;

    private static string TitleOf(StoredMember member) => member.IsStarted ? TerminalText.Printable(member.Name) : $"{member.Id:x}";

    private static string Entries(ulong count) => count == 1 ? "1 entry" : $"{count} entries";
}
