using Etcd.Audit.Format;
using Etcd.Audit.Reading;

namespace Etcd.TestKit.Histories;

/// <summary>Checks audit logs against what clients were told: the chains are intact, and every acknowledged put has its line or is in the
/// count of lost ones.</summary>
public static class AuditJudge
{
    /// <returns>One sentence for each contradiction.</returns>
    public static IReadOnlyList<string> Judge(IReadOnlyList<AuditFile> files, IEnumerable<(long Revision, string Key)> acknowledged)
    {
        Verification verified = ChainVerifier.Verify(files, [], []);
        HashSet<(long Revision, string Key)> recorded = [];
        Dictionary<string, int> withoutRevision = new(StringComparer.Ordinal);
        IEnumerable<AuditLine> lines = files.SelectMany(static file => file.Read()).Select(static each => each.Line).OfType<AuditLine>();
        foreach (AuditLine line in lines.Where(static line => line.Index != 0))
        {
            foreach (LineKey put in line.Keys.Where(static key => key is { Operation: "put", IsSkipped: false }))
            {
                if (line.Text("result") == "")
                    withoutRevision[put.Key] = withoutRevision.GetValueOrDefault(put.Key) + 1;
                else
                    recorded.Add((line.Number("revision"), put.Key));
            }
        }
        long[] missing =
        [
            .. acknowledged.Where(put => !recorded.Contains(put)).GroupBy(static put => put.Key)
                .SelectMany(puts => puts.Skip(withoutRevision.GetValueOrDefault(puts.Key))).Select(static put => put.Revision).Distinct(),
        ];
        long lost = verified.Chains.Sum(static chain => chain.Lost + chain.LostAtMost);
        return missing.Length <= lost
            ? verified.Problems
            : [.. verified.Problems,
                $"{missing.Length} acknowledged writes have no line, such as revision {missing[0]}; {lost} are counted as lost"];
    }
}
