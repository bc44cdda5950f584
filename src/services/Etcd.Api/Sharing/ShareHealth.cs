using Etcd.Foundation;
using Etcd.Foundation.Health;
using Etcd.Foundation.Metrics;
using Etcd.Foundation.Sharing;
using Etcd.Server;

namespace Etcd.Api.Sharing;

/// <summary>Reports the users and prefixes that are near their limit (docs/operate/sharing.md#who-is-it).</summary>
internal sealed class ShareHealth(IMember member, UserShares shares, UserSessions sessions, PrefixQuotas quotas)
{
    private const double WarningRatio = 0.8;

    /// <summary>Smaller users have no series, so that thousands of users make few.</summary>
    private const double LeastShownRatio = 0.01;

    /// <summary>The text of a warning names so many of the fullest.</summary>
    private const int MostNamed = 5;

    /// <param name="forAdmins">Gets the metrics that name users and prefixes.</param>
    public void Declare(MetricRegistry forAll, MetricRegistry forAdmins)
    {
        Func<ShareUse[]> uses = forAll.OncePerScrape(MeasureUsers);
        Func<QuotaUse[]> quotaUses = forAll.OncePerScrape<QuotaUse[]>(() => [.. quotas.Measure()]);
        forAll.AddSampledGauges(
            "etcd_server_share_fullest_ratio", "The largest part of its share that a user holds, or of its quota that a prefix holds.",
            "resource", () => Enum.GetValues<Resource>()
                .Select(resource => (Rejections.LabelOf(resource), Most(uses().Where(use => use.Resource == resource).Select(use => use.Ratio))))
                .Append((Rejections.Quota, Most(quotaUses().Select(static use => use.Ratio)))));
        forAdmins.AddSampledGauges(
            "etcd_server_share_ratio", "The part of its share that a user holds, or of its quota that a prefix holds.",
            ["resource", "holder"], () => uses().Select(static use => (new[] { Rejections.LabelOf(use.Resource), use.User }, use.Ratio))
                .Concat(quotaUses().GroupBy(static use => use.Quota.Prefix, StringComparer.Ordinal)
                    .Select(static same => (new[] { Rejections.Quota, same.Key }, same.Max(static use => use.Ratio)))));
        member.Health.Add("shares", HealthRisk.Clients, () => FindUsers().Concat(FindPrefixes()));

        static double Most(IEnumerable<double> ratios) => ratios.DefaultIfEmpty().Max();
    }

    private ShareUse[] MeasureUsers() => [.. shares.Measure().Concat(sessions.Measure()).Where(static use => use.Ratio >= LeastShownRatio)];

    private IEnumerable<HealthProblem> FindUsers() => MeasureUsers().Where(static use => use.Ratio >= WarningRatio)
        .OrderByDescending(static use => use.Ratio).GroupBy(static use => use.Resource).Select(same =>
        {
            ShareUse fullest = same.First();
            bool isOfKeys = same.Key is not (Resource.Sessions or Resource.Connections);
            return new HealthProblem(Severity.Warning, $"has a user that is near or at its share of {fullest.ResourceName}")
            {
                Cause = string.Join("; ", same.Take(MostNamed).Select(use => use.Figures + (isOfKeys ? DescribeKeys(use) : ""))),
                Fix = $"only that user's requests are rejected at the limit; {fullest.Fix}"
                    + (isOfKeys ? " (etcdctl compaction --physical now)" : ", or restart its application"),
                NamesUsers = true,
                Etcdctl = isOfKeys ? ["du"] : [],
            };
        });

    private string DescribeKeys(ShareUse use)
    {
        Store.Sharing.UserHoldings holdings = member.Holdings!;
        long leases = holdings.AuthorOf(use.User).Leases;
        if (use.Resource == Resource.State && leases * Store.Lease.Lessor.LeaseBytes > use.Held / 2)
            return $", mostly in {leases} leases";
        Store.Mvcc.KeySizes keys = holdings.Of(use.User);
        string where = holdings.LargestRangeOf(use.User) is [not 0, ..] first ? $" under {System.Text.Encoding.UTF8.GetString(first)}" : "";
        return $" ({keys.Keys} keys{where}, and {ByteCount.Format((ulong)Math.Max(keys.HistoryBytes, 0))} of history)";
    }

    private IEnumerable<HealthProblem> FindPrefixes()
    {
        QuotaUse[] full = [.. quotas.Measure().Where(static use => use.Ratio >= WarningRatio).OrderByDescending(static use => use.Ratio)];
        if (full.Length == 0)
            yield break;
        yield return new HealthProblem(Severity.Warning, "has a prefix that is near or at its quota")
        {
            Cause = string.Join("; ", full.Take(MostNamed).Select(static use => use.Describe(use.IsNearerToKeys))),
            Fix = "delete keys and compact the history (etcdctl compaction --physical now), or raise the quota",
            NamesUsers = true,
            Etcdctl = ["du"],
        };
    }
}
