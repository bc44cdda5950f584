using Etcd.Store.AtRest;
using Etcd.Store.Membership;

namespace Etcd.Server.Boot;

/// <summary>The commands that give a cluster a new member in place of one whose data is lost, in their order and with the real names.</summary>
public static class Replacement
{
    /// <summary>For members whose data differs while no quorum can say whose is right.</summary>
    internal const string CureForDifferentData =
        "delete nothing. Choose the member with the right data, run etcdctl --endpoints=URL snapshot save FILE against it, stop all members, "
        + "and restore each from that one file with etcdutl snapshot restore";

    /// <summary>For a member that has nothing but its flags, while its cluster knows it as having run.</summary>
    /// <inheritdoc cref="CureFor"/>
    internal static LostLogException DataIsLost(MemberOptions options, ulong memberId, IEnumerable<StoredMember> members, bool hasData) => new(
        $"member {memberId:x} has already been bootstrapped",
        $"its data is not in {options.DataDirectory}: put it back; or, if it is lost, {CureFor(options, memberId, members, hasData)}");

    /// <summary>For a member that broke on its data, or whose data is gone.</summary>
    /// <param name="options">Of its start.</param>
    /// <param name="memberId">Its id so far.</param>
    /// <param name="members">Of its cluster.</param>
    /// <param name="hasData">There are files that the new member must not find.</param>
    public static string CureFor(MemberOptions options, ulong memberId, IEnumerable<StoredMember> members, bool hasData)
    {
        StoredMember[] others = [.. members.Where(member => member.Id != memberId)];
        return others.Length == 0 ? Restore(options)
            : options.IsPod ? $"replace this member: {ByCommand(options)}"
            : options.IsManaged ? $"replace this member: stop it, {ByCommand(options)}"
            : $"replace this member{Where(others)}: " + Number([$"{Etcdctl(options, others)} member remove {memberId:x}", .. StepsToAdd(options, others, hasData)]);
    }

    /// <summary>For a member whose data cannot say who the others are.</summary>
    public static string GeneralCure(MemberOptions options) =>
        $"replace it: {ByCommand(options)}. Only if there is no other member, {Restore(options)}";

    /// <summary>With the one command that works in managed clusters and in others.</summary>
    public static string ByCommand(MemberOptions options) => options.IsPod
        ? $"if the other pods serve, delete the volume claim of {options.Name}, and then that pod"
        : $"run `etcdctl member replace {options.Name}` on another member, {MoveAway(options)}, and follow what that command prints";

    /// <summary>Why a member that its cluster has removed does not start. A pod goes on to join anew.</summary>
    /// <inheritdoc cref="CureFor"/>
    public static BootException OfRemoved(MemberOptions options, ulong memberId, IEnumerable<StoredMember> members)
    {
        const string Removed = "the member has been permanently removed from the cluster";
        return options.IsPod
            ? new LostLogException(Removed, ByCommand(options))
            : new BootException(Removed, CureForRemoved(options, memberId, members), exitCode: 0);
    }

    /// <summary>For a member that its cluster has removed.</summary>
    /// <inheritdoc cref="CureFor"/>
    public static string CureForRemoved(MemberOptions options, ulong memberId, IEnumerable<StoredMember> members) => options.IsManaged
        ? $"to let it return: {MoveAway(options)}, run `etcdctl member invite {options.Name}` on another member, "
            + "and run the `etcd join` command that it prints on this machine"
        : "to let it return as a new member: "
            + Number(StepsToAdd(options, [.. members.Where(member => member.Id != memberId)], hasData: true));

    internal static string Restore(MemberOptions options) => "restore this member from a backup "
        + (options.Archive.Store is { } archive ? $"(etcdutl restore {archive.Url})" : "(etcdutl snapshot restore)");

    private static string MoveAway(MemberOptions options) =>
        $"move {options.MemberDirectory} {(options.WalDirectory.Length > 0 ? $"and the files in {options.WalDirectory} " : "")}away";

    /// <summary>A restored database has forgotten where the others serve clients.</summary>
    private static string Where(StoredMember[] others) => others.Any(static member => member.ClientUrls.Count > 0) ? "" : " (run etcdctl with --endpoints of a running member)";

    private static IEnumerable<string> StepsToAdd(MemberOptions options, StoredMember[] others, bool hasData)
    {
        yield return $"{Etcdctl(options, others)} member add {options.Name} --peer-urls={string.Join(',', options.PeerUrls)}";
        if (hasData)
        {
            yield return string.Join(" && ", new[] { options.MemberDirectory, Path.TrimEndingDirectorySeparator(options.WalDirectory) }
                .Where(static folder => folder.Length > 0).Select(static folder => $"mv {folder} {folder}{MemberLayout.ReplacedSuffix}"));
        }
        IEnumerable<string> cluster = others
            .SelectMany(static member => member.PeerUrls.Select(url => $"{(member.Name.Length > 0 ? member.Name : member.Id.ToString("x"))}={url}"))
            .Concat(options.PeerUrls.Select(url => $"{options.Name}={url}"));
        yield return $"start this server with --initial-cluster-state=existing --initial-cluster={string.Join(',', cluster)}";
    }

    private static string Number(IEnumerable<string> steps) => string.Join("; ", steps.Select(static (step, i) => $"{i + 1}. {step}"));

    /// <summary>The start of a command line for these members.</summary>
    internal static string Etcdctl(MemberOptions options, StoredMember[] others)
    {
        string[] endpoints = [.. others.SelectMany(static member => member.ClientUrls)];
        bool isSecure = endpoints.Any(static url => url.StartsWith("https", StringComparison.Ordinal));
        string flags = endpoints.Length == 0 ? "" : $" --endpoints={string.Join(',', endpoints)}";
        return $"etcdctl{flags}{(isSecure && options.ClientToolFlags.Length > 0 ? " " + options.ClientToolFlags : "")}";
    }
}
