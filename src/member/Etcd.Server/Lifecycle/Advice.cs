using Etcd.Foundation;
using Etcd.Foundation.Health;
using Etcd.Foundation.Remedies;
using Etcd.Server.Boot;
using Etcd.Server.Repairing;
using Etcd.Store.AtRest;
using Etcd.Store.Membership;

namespace Etcd.Server.Lifecycle;

/// <summary>The fixes that depend on how a member is deployed. These are for a plain member, and managed members and pods
/// override them.</summary>
public class Advice
{
    public static Advice Plain { get; } = new();

    /// <summary>How to replace a member that knows the other members.</summary>
    /// <param name="hasData">There are files that the new member must not find.</param>
    public virtual string Replace(MemberOptions options, ulong memberId, StoredMember[] others, bool hasData) =>
        $"replace this member{Where(others)}, adding --user=root if authentication is on: "
        + Number([$"{Replacement.Etcdctl(options, others)} member remove {memberId:x}", .. StepsToAdd(options, others, hasData)]);

    /// <summary>How to replace a member of which only the name is known.</summary>
    public virtual string ReplaceByName(MemberOptions options) =>
        ShellLine.Of($"run `etcdctl member replace {options.Name:operand}` on another member, ")
        + $"{MoveAway(options)}, and follow what that command prints";

    /// <summary>How a member returns after its cluster has removed it.</summary>
    public virtual string AddAgain(MemberOptions options, StoredMember[] others) =>
        "to let it return as a new member (skip step 1 if you have already added it again): "
        + Number(StepsToAdd(options, others, hasData: true));

    /// <summary>How copied data becomes a cluster of its own.</summary>
    public virtual string SeparateCopy(MemberOptions options, DataOrigin origin) => "to make it a cluster of its own, "
        + (origin == DataOrigin.Duplicate ? "give it addresses of its own in its settings, " : "")
        + "stop it and run `etcdutl recover --copy` with its settings; leave --copy out if all members have moved for good";

    /// <summary>How to get rid of a file or folder in the data directory.</summary>
    public virtual string Delete(MemberOptions options, string path) => ShellLine.Of($"rm -r {path:path}");

    /// <summary>Words the steps on the member's machine.</summary>
    public virtual Deployment Deployment => Deployment.Current;

    /// <summary>How to see the member's last repairs.</summary>
    public string ReadRepairs => Deployment.Render(MachineAction.ReadRepairs).Text;

    /// <summary>What to do about a member that has repaired its database, and keeps the damaged file.</summary>
    public virtual string AfterRepair(IMember member) => ReadRepairs;

    /// <summary>The warning about data that an earlier member has left in the data directory; null if none is due.</summary>
    public virtual HealthProblem? DescribeOldData(IMember member, DamageStatus status) => !status.HasLostItsLog ? null
        : new(Severity.Warning, "has rejoined because its write-ahead log was damaged or lost")
        {
            Fix = "check its disk and memory, then delete member.lost-* in its data directory",
        };

    protected static string MoveAway(MemberOptions options) =>
        $"move {options.MemberDirectory} {(options.WalDirectory.Length > 0 ? $"and the files in {options.WalDirectory} " : "")}away";

    /// <summary>A hint for a restored database, which has forgotten where the others serve clients.</summary>
    private static string Where(StoredMember[] others) =>
        others.Any(static member => member.ClientUrls.Count > 0) ? "" : " (run etcdctl with --endpoints of a running member)";

    private static IEnumerable<string> StepsToAdd(MemberOptions options, StoredMember[] others, bool hasData)
    {
        string member = ShellLine.Operand(options.Name, $"--peer-urls={string.Join(',', options.PeerUrls)}");
        yield return ShellLine.Of($"{Replacement.Etcdctl(options, others):ready} member add {member:ready}");
        if (hasData)
        {
            yield return string.Join(" && ", new[] { options.MemberDirectory, Path.TrimEndingDirectorySeparator(options.WalDirectory) }
                .Where(static folder => folder.Length > 0)
                .Select(static folder => ShellLine.Of($"mv {folder:path} {folder + MemberLayout.ReplacedSuffix:path}")));
        }
        IEnumerable<string> cluster = others
            .SelectMany(static other => other.PeerUrls.Select(url => $"{(other.Name.Length > 0 ? other.Name : $"{other.Id:x}")}={url}"))
            .Concat(options.PeerUrls.Select(url => $"{options.Name}={url}"));
        yield return "start this server with --initial-cluster-state=existing "
            + ShellLine.Of($"--initial-cluster={string.Join(',', cluster)}");
    }

    private static string Number(IEnumerable<string> steps) => string.Join("; ", steps.Select(static (step, i) => $"{i + 1}. {step}"));
}
