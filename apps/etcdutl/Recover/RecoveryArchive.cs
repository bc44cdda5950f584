using Etcd.Archive;
using Etcd.Archive.Format;
using Etcd.Cli;
using Etcd.Restoring;
using Etcd.Restoring.Job;
using Etcd.Restoring.Offline;
using Etcd.Restoring.Offline.Recover;
using Etcd.Settings;
using Etcdutl.Restore;

namespace Etcdutl.Recover;

/// <summary>Finds the archive that <c>recover</c> compares with the survivor, and fences.</summary>
internal static class RecoveryArchive
{
    public const string Ignore = "ignore-archive", Timeline = "timeline";

    private const string Url = MemberSettings.ArchiveUrl, Variable = "ETCD_ARCHIVE_URL";

    public static Flag[] Flags() =>
    [
        Flag.Text(Url, "", $"The cluster's archive (default: that of the member's settings, or ${Variable})"),
        Flag.Number(Timeline, 0, "The cluster's timeline in that archive, if the command asks for it"),
        Flag.Bool(Ignore, value: false, "Use the survivor's data alone, and lose the writes that only the archive has"),
    ];

    /// <returns>Null if the recovery goes on without an archive.</returns>
    /// <exception cref="OfflineException">The cluster has an archive that is needed, and nothing says where it is.</exception>
    public static IObjectStore? Open(Invocation invocation, SurvivorSet survivors, SurvivorDirectory survivor, Fencing fencing)
    {
        bool ignores = invocation.Flags.IsOn(Ignore);
        if (ignores && fencing == Fencing.None)
            return null;
        (Terminal terminal, RestoredMember? own) = (invocation.Terminal, survivors.Own);
        Claim? claim = ArchiveComparison.ClaimOf(survivor, Invocation.Files);
        string?[] given = [invocation.Flags.Text(Url), own?.ArchiveUrl, terminal.Environment.GetValueOrDefault(Variable)];
        if ((given.FirstOrDefault(static each => !string.IsNullOrEmpty(each)) ?? FindOnThisMachine(terminal, claim)) is not { } url)
        {
            bool mayBeAhead = claim?.Timeline is not null && !SurvivorChoice.HasEveryAcknowledgedWrite(survivor, survivors.All);
            if (!ignores && (mayBeAhead || invocation.Flags.IsChanged(Timeline)))
            {
                throw new OfflineException(
                    "nothing was changed: this cluster has an archive, which may have later writes than the survivor, "
                    + "and its URL is not known",
                    $"add --{Url} URL, or set {Variable}. {ArchiveComparison.WithoutArchive} --{RestoreFlags.NoFence}");
            }
            return claim?.Timeline is null || survivor.Members.Count < 2 || fencing == Fencing.None ? null : throw new OfflineException(
                "nothing was changed: the other members are fenced through the cluster's archive, and its URL is not known",
                $"add --{Url} URL, or set {Variable}. Or add --{RestoreFlags.NoFence}, and keep the old members down yourself");
        }
        LocalMember.UseVariables(own?.Variables, terminal);
        LocalMember.UseVariables(LocalMember.FindWriterOf(url, terminal)?.Variables, terminal);
        return CommandStores.Open(url, terminal);
    }

    /// <summary>The archive of this machine's member, if the survivor has written to the same URL.</summary>
    private static string? FindOnThisMachine(Terminal terminal, Claim? claim) =>
        claim?.UrlHash is { } hash && LocalMember.Find(terminal)?[Url] is { } url && Claim.HashOf(url) == hash ? url : null;
}
