using System.Text.Unicode;
using Etcd.Doctor.Facts;
using Etcd.Protocol.Space;

namespace Etcd.Doctor.Checks;

/// <summary>What fills a member's database, and how to make room.</summary>
/// <param name="Cause">Continues the finding's message; empty if it is not known.</param>
internal sealed record SpaceAdvice(string Cause, string Fix, string Command)
{
    private const string Raise = "raise --quota-backend-bytes on every member";
    public const string IfStillFull = $"if this command frees too little, delete keys and compact again, or {Raise}";

    /// <summary>A compaction is enough if it leaves this share of the quota in use, which is clearly less than doctor warns of.</summary>
    private const double Roomy = 0.7;

    /// <summary>A smaller share of the data, or of the database, does not explain why it is full.</summary>
    private const double Notable = 0.1;

    /// <summary>The deletion of more keys at once may not fit a member's memory.</summary>
    private const long ManyKeys = 2000;

    public static SpaceAdvice For(MemberFacts member, ClusterFacts facts, Commands commands)
    {
        string defragment = string.Join(
            " && ", facts.Answering.Where(static one => !one.IsLearner).Select(one => commands.At(one, Commands.Patience, "defrag")));
        string free = member.Revision > Math.Max(member.CompactedRevision, 1)
            ? $"{commands.Compact(member.Revision)} && {defragment}"
            : defragment;
        if (facts.Usage is not { Total: { Bytes: > 0 } total } usage || total.Bytes < Notable * member.DatabaseInUseBytes)
            return new("", member.IsOurs ? $"{IfStillFull}; `etcdctl du` shows what fills the database" : IfStillFull, free);

        double history = (double)total.HistoryBytes / total.Bytes;
        string share = $"{Math.Floor(100 * history):0} % of the data is history";
        if (history >= Notable && (1 - history) * member.DatabaseInUseBytes <= Roomy * member.QuotaBytes)
        {
            return new(
                Describe(FindLargest(usage, static sizes => sizes.Bytes), total),
                $"a compaction helps, because {share}; to keep it small, set --auto-compaction-retention, or {Raise}",
                free);
        }
        UsageRow? largest = FindLargest(usage, static sizes => sizes.LiveBytes);
        // Only the operator knows whether keys may go, so the command deletes none. It compacts what was deleted before it runs.
        return new(
            Describe(largest, total),
            $"a compaction alone does not help, because {share}; {Raise}, or delete keys that are not needed and then run this command"
                + (HasSeveralLargeUsers(member) ? ". The largest prefix need not be the one that has grown" : DeletionOf(largest, commands)),
            $"{commands.CompactNow()} && {defragment}");
    }

    /// <summary>Then a steady application may hold more than the one that has run away.</summary>
    private static bool HasSeveralLargeUsers(MemberFacts member) =>
        member.Metrics.All("etcd_server_share_ratio").Count(static share => share.Label("resource") == "database" && share.Value > 0.5) > 1;

    /// <summary>The longest prefix or key that holds more than half, or else the largest one.</summary>
    private static UsageRow? FindLargest(UsageResponse usage, Func<Sizes, long> bytesOf)
    {
        UsageRow[] rows = [.. usage.Prefixes.Concat(usage.Keys).Where(row => bytesOf(row.Sizes) >= Notable * bytesOf(usage.Total))];
        return rows.Where(row => 2 * bytesOf(row.Sizes) > bytesOf(usage.Total)).MaxBy(static row => row.Name.Length)
            ?? rows.MaxBy(row => (bytesOf(row.Sizes), row.Name.Length));
    }

    private static string Describe(UsageRow? row, Sizes total) => row is null
        ? "; no prefix or key stands out"
        : $"; the {(row.Depth > 0 ? "prefix" : "key")} {row.Name.ToStringUtf8()}{(row.Cut ? "…" : "")} holds "
            + $"{Math.Floor(100.0 * row.Sizes.Bytes / total.Bytes):0} % of the data "
            + $"({ByteText.Of(row.Sizes.LiveBytes)} live, {ByteText.Of(row.Sizes.HistoryBytes)} of history)";

    /// <summary>A name that a command line cannot carry exactly gets no command, which might delete other keys.</summary>
    private static string DeletionOf(UsageRow? row, Commands commands)
    {
        if (row is not { Cut: false } || !Utf8.IsValid(row.Name.Span) || row.Name.Span.Contains((byte)0))
            return "";
        string name = row.Name.ToStringUtf8();
        string[] inParts = row.Sizes.Keys > ManyKeys ? ["--in-parts"] : [];
        return row.Depth > 0
            ? $". If no key with that prefix is needed: `{commands.Anywhere([Commands.Patience, "del", .. inParts, "--prefix", "--", name])}`"
            : $". If that key is not needed: `{commands.Anywhere("del", "--", name)}`";
    }
}
