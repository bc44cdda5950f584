using Etcd.Foundation;
using Etcd.Store.Membership;

namespace Etcd.Server.Boot;

/// <summary>The commands that give a cluster a new member in place of one whose data is lost, in their order and with the real names.</summary>
public static class Replacement
{
    /// <summary>An empty member would apply the disputed entry again, and differ again.</summary>
    internal const string DuringAMove = "if some members run Go's etcd, follow docs/start/migrating.md#if-the-members-differ. Otherwise";

    /// <summary>For members whose data differs while no quorum can say whose is right.</summary>
    internal const string FixForDifferentData =
        "delete nothing. Choose the member with the right data, run etcdctl --endpoints=URL snapshot save FILE against it, stop all members, "
        + "and restore each from that one file with etcdutl restore";

    /// <summary>For a member that has nothing but its flags, while its cluster knows it as having run.</summary>
    /// <inheritdoc cref="FixFor"/>
    internal static LostLogException DataIsLost(MemberOptions options, ulong memberId, IEnumerable<StoredMember> members, bool hasData) => new(
        $"member {memberId:x} has already been bootstrapped",
        $"its data is not in {options.DataDirectory}: put it back; or, if it is lost, {FixFor(options, memberId, members, hasData)}");

    /// <summary>For a member that broke on its data, or whose data is gone.</summary>
    /// <param name="options">Of its start.</param>
    /// <param name="memberId">Its id so far.</param>
    /// <param name="members">Of its cluster.</param>
    /// <param name="hasData">There are files that the new member must not find.</param>
    public static string FixFor(MemberOptions options, ulong memberId, IEnumerable<StoredMember> members, bool hasData)
    {
        StoredMember[] others = [.. members.Where(member => member.Id != memberId)];
        return others.Length == 0 ? Restore(options) : options.Advice.Replace(options, memberId, others, hasData);
    }

    /// <summary>For a member whose data cannot say who the others are.</summary>
    public static string GeneralFix(MemberOptions options) =>
        $"replace it: {options.Advice.ReplaceByName(options)}. Only if there is no other member, {Restore(options)}";

    /// <summary>Why a member that its cluster has removed does not start.</summary>
    /// <inheritdoc cref="FixFor"/>
    public static BootException OfRemoved(MemberOptions options, ulong memberId, IEnumerable<StoredMember> members) => new(
        "the member has been permanently removed from the cluster",
        (RescueAfterRestore(options) is { } rescue ? $"{rescue}. Otherwise, " : "") + FixForRemoved(options, memberId, members),
        exitCode: 0);

    /// <summary>A cluster that was restored from the archive tells the old members that they are removed. Their data may be all that is
    /// left of the last writes.</summary>
    /// <returns>Null without an archive.</returns>
    internal static string? RescueAfterRestore(MemberOptions options) => options.Archive.Store is null ? null
        : "if a restored cluster has replaced this one, keep this data: it may have writes that the archive lacks, "
            + "which `etcdutl recover --copy` rescues";

    /// <summary>For a member that its cluster has removed.</summary>
    /// <inheritdoc cref="FixFor"/>
    public static string FixForRemoved(MemberOptions options, ulong memberId, IEnumerable<StoredMember> members) =>
        options.Advice.AddAgain(options, [.. members.Where(member => member.Id != memberId)]);

    internal static string Restore(MemberOptions options) =>
        ShellLine.Of($"restore this member from a backup (etcdutl restore {options.Archive.Store?.Url ?? "FILE"})");

    /// <summary>The start of a command line for these members.</summary>
    internal static string Etcdctl(MemberOptions options, StoredMember[] others)
    {
        string[] endpoints = [.. others.SelectMany(static member => member.ClientUrls)];
        bool isSecure = endpoints.Any(static url => url.StartsWith("https", StringComparison.Ordinal));
        string flags = endpoints.Length == 0 ? "" : ShellLine.Of($" --endpoints={string.Join(',', endpoints)}");
        return $"etcdctl{flags}{(isSecure && options.ClientToolFlags.Length > 0 ? " " + options.ClientToolFlags : "")}";
    }
}
