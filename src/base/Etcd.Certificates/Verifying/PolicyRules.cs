using Etcd.Certificates.Reading;

namespace Etcd.Certificates.Verifying;

/// <summary>What a certificate says about policies: the names of the rules by which certificates are issued, and what an authority demands of
/// those below it.</summary>
/// <remarks>RFC 5280 §6.1 with RFC 9618, for a caller that accepts any policy. Then only one thing can go wrong: an authority demands that a
/// policy holds for the whole chain, and none does.</remarks>
internal sealed class PolicyRules
{
    /// <summary>2.5.29.32.0. Policies are kept as the hex of their bytes, because their numbers may have any size.</summary>
    private const string Any = "551D2000";

    private const int RequireExplicit = DerReader.Field, InhibitMapping = DerReader.Field + 1;

    private readonly HashSet<string> _policies = new(StringComparer.Ordinal);
    private readonly List<(string Issuers, string Subjects)> _mappings = [];

    // After how many more certificates a demand begins to hold; null: never.
    private long? _requireExplicit, _inhibitMapping, _inhibitAny;

    /// <exception cref="RefusedCertificateException">A policy is there twice.</exception>
    public void ReadPolicies(DerReader list)
    {
        while (list.HasData)
        {
            bool isNew = _policies.Add(Convert.ToHexString(list.Open().ReadOidBytes().Span));
            list.Require(isNew);
        }
    }

    public void ReadMappings(DerReader list)
    {
        while (list.HasData)
        {
            DerReader mapping = list.Open();
            _mappings.Add((Convert.ToHexString(mapping.Read(DerReader.Oid).Span), Convert.ToHexString(mapping.Read(DerReader.Oid).Span)));
        }
    }

    public void ReadConstraints(DerReader fields)
    {
        if (fields.Has(RequireExplicit))
            _requireExplicit = Demand(fields.ReadInt64(RequireExplicit));
        if (fields.Has(InhibitMapping))
            _inhibitMapping = Demand(fields.ReadInt64(InhibitMapping));
    }

    public void ReadInhibitAny(DerReader value) => _inhibitAny = Demand(value.ReadInt64());

    /// <param name="chain">From the certificate under test to the anchor, whose own demands do not count.</param>
    public static bool Hold(ReadOnlySpan<CertificateFields> chain)
    {
        if (chain.Length == 1)
            return true;
        long untilExplicit = chain.Length, untilNoMapping = chain.Length, untilNoAny = chain.Length;
        // Policies that hold so far, each with the names that the next certificate may give it. Null: one certificate had none.
        Dictionary<string, List<string>>? holding = new(StringComparer.Ordinal) { [Any] = [Any] };
        for (int i = chain.Length - 2; i >= 0; i--)
        {
            PolicyRules rules = chain[i].Extensions.Policies;
            bool isSelfIssued = chain[i].Issuer.Span.SequenceEqual(chain[i].Subject.Span);
            holding = rules._policies.Count == 0 || holding is null ? null : rules.Continue(holding, allowsAny: untilNoAny > 0 || (i > 0 && isSelfIssued));
            if (untilExplicit == 0 && holding is null)
                return false;
            if (i == 0)
                break;
            if (holding is not null && !rules.TryMap(holding, isAllowed: untilNoMapping > 0))
                return false;
            int step = isSelfIssued ? 0 : 1;
            untilExplicit = Next(untilExplicit, step, rules._requireExplicit);
            untilNoMapping = Next(untilNoMapping, step, rules._inhibitMapping);
            untilNoAny = Next(untilNoAny, step, rules._inhibitAny);
        }
        bool isDemanded = untilExplicit <= 1 || chain[0].Extensions.Policies._requireExplicit == 0;
        return !isDemanded || holding is { Count: > 0 };
    }

    private static long Next(long until, int step, long? demanded) => Math.Min(Math.Max(0, until - step), demanded ?? long.MaxValue);

    private Dictionary<string, List<string>> Continue(Dictionary<string, List<string>> before, bool allowsAny)
    {
        HashSet<string> expected = [.. before.Values.SelectMany(static names => names)];
        Dictionary<string, List<string>> holding = _policies
            .Where(policy => policy != Any && (expected.Contains(policy) || before.ContainsKey(Any)))
            .ToDictionary(static policy => policy, static policy => new List<string> { policy }, StringComparer.Ordinal);
        if (allowsAny && _policies.Contains(Any))
        {
            foreach (string policy in expected)
                holding.TryAdd(policy, [policy]);
        }
        return holding;
    }

    /// <summary>Renames policies for the certificates that follow.</summary>
    /// <returns>False if a mapping is one that no authority may make.</returns>
    private bool TryMap(Dictionary<string, List<string>> holding, bool isAllowed)
    {
        foreach (IGrouping<string, string> mapping in _mappings.GroupBy(static mapping => mapping.Issuers, static mapping => mapping.Subjects, StringComparer.Ordinal))
        {
            if (!isAllowed)
                holding.Remove(mapping.Key);
            else if (mapping.Key == Any || mapping.Contains(Any))
                return false;
            else if (holding.ContainsKey(mapping.Key) || holding.ContainsKey(Any))
                holding[mapping.Key] = [.. mapping];
        }
        return true;
    }

    // Compat: Go takes a negative count for no demand.
    private static long? Demand(long count) => count < 0 ? null : count;
}
