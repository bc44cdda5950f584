using System.Text;
using Etcd.Api.Admission;
using Etcd.Foundation;
using Etcd.Protocol;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Wire;
using Etcd.Store.Mvcc;

namespace Etcd.Api.Sharing;

/// <summary>Rejects puts beyond the quotas of <c>--limits-file</c> and of <c>client add</c> (docs/operate/sharing.md#quotas). Thread-safe.
/// </summary>
public sealed class PrefixQuotas
{
    private readonly ReadOnlyKv _store;
    private readonly Func<IReadOnlyList<PrefixQuota>> _readCluster;
    private readonly Rejections _rejections;
    private volatile IReadOnlyList<PrefixQuota> _ofFile = [];
    private volatile Merged _merged = new([], [], []);

    /// <param name="readCluster">Returns the same list until a quota of the cluster changes.</param>
    internal PrefixQuotas(ReadOnlyKv store, Func<IReadOnlyList<PrefixQuota>> readCluster, Rejections rejections) =>
        (_store, _readCluster, _rejections) = (store, readCluster, rejections);

    private Rule[] Rules
    {
        get
        {
            (Merged known, IReadOnlyList<PrefixQuota> ofFile, IReadOnlyList<PrefixQuota> ofCluster) = (_merged, _ofFile, _readCluster());
            if (ReferenceEquals(known.OfFile, ofFile) && ReferenceEquals(known.OfCluster, ofCluster))
                return known.Rules;
            Dictionary<PrefixQuota, Rule> kept = known.Rules.ToDictionary(static rule => rule.Quota);
            Rule[] rules = [.. ofFile.Union(ofCluster).Select(quota => kept.GetValueOrDefault(quota) ?? new Rule(quota))];
            _merged = new Merged(ofFile, ofCluster, rules);
            return rules;
        }
    }

    /// <summary>Replaces the quotas of the limits file.</summary>
    public void Use(IReadOnlyList<PrefixQuota> quotas) => _ofFile = quotas;

    /// <summary>Judges the puts of a request by every quota that covers one of them.</summary>
    /// <param name="claims">Gets what the request adds to each of those quotas.</param>
    internal EtcdError? Check(RequestOpKind kind, ReadOnlySpan<byte> request, ref List<Claim>? claims)
    {
        if (Rules is not [_, ..] rules)
            return null;
        List<PlannedPut> puts = PlannedPut.AllOf(kind, request, _store);
        foreach (Rule rule in rules)
        {
            (long bytes, long keys) = (0, 0);
            foreach (PlannedPut put in puts)
            {
                if (put.Key.AsSpan().StartsWith(rule.Prefix))
                    (bytes, keys) = (bytes + put.Bytes, keys + (rule.Quota.Keys is null ? 0 : 1 - _store.SizeOf(put.Key, []).Keys));
            }
            if (bytes == 0)
                continue;
            var use = new QuotaUse(rule.Quota, _store.SizeOf(rule.Prefix, rule.End));
            bool hasTooManyKeys = keys > 0 && use.Held.Keys + rule.InFlight.Keys + keys > rule.Quota.Keys;
            if (hasTooManyKeys || use.Held.Bytes + rule.InFlight.Bytes + bytes > rule.Quota.Bytes)
            {
                _rejections.Count(Rejections.Quota);
                return new EtcdError(StatusCode.ResourceExhausted, $"{Rejections.OverQuota}: {use.Describe(hasTooManyKeys)}; "
                    + (hasTooManyKeys ? "delete keys" : "delete keys, and have the history compacted"));
            }
            (claims ??= []).Add(new Claim(rule.InFlight, bytes, keys));
        }
        return null;
    }

    internal IEnumerable<QuotaUse> Measure() => Rules.Select(rule => new QuotaUse(rule.Quota, _store.SizeOf(rule.Prefix, rule.End)));

    private sealed record Merged(IReadOnlyList<PrefixQuota> OfFile, IReadOnlyList<PrefixQuota> OfCluster, Rule[] Rules);

    private sealed class Rule(PrefixQuota quota)
    {
        public PrefixQuota Quota => quota;

        public byte[] Prefix { get; } = Encoding.UTF8.GetBytes(quota.Prefix);

        public byte[] End => field ??= KeyPrefix.EndOf(Prefix);

        public InFlight InFlight { get; } = new();
    }
}

/// <summary>A quota, and what its prefix holds.</summary>
internal readonly record struct QuotaUse(PrefixQuota Quota, KeySizes Held)
{
    public double Ratio => Math.Max(RatioOf(Held.Bytes, Quota.Bytes), RatioOf(Held.Keys, Quota.Keys));

    public bool IsNearerToKeys => RatioOf(Held.Keys, Quota.Keys) > RatioOf(Held.Bytes, Quota.Bytes);

    public string Describe(bool keys) => keys
        ? $"prefix {Quota.Prefix} has {Held.Keys} keys and may have {Quota.Keys}"
        : $"prefix {Quota.Prefix} holds {ByteCount.Format((ulong)Held.Bytes)}, {ByteCount.Format((ulong)Held.HistoryBytes)} of it history, "
            + $"and may hold {ByteCount.FormatExactly(Quota.Bytes ?? 0)}";

    private static double RatioOf(long held, long? most) => most is { } limit ? held / Math.Max(limit, 1.0) : 0;
}
