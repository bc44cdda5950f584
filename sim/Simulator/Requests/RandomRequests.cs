using Etcd.Protocol.Rpc;
using Etcd.Simulation.Model;
using Etcd.Simulation.Scheduling;
using Google.Protobuf;
using static Etcd.Protocol.Rpc.Compare.Types;
using static Etcd.Protocol.Rpc.RangeRequest.Types;
using static Google.Protobuf.ByteString;

namespace Etcd.Simulation.Requests;

/// <summary>Draws requests on keys in all their forms, valid or not. They write only below <c>x/</c>, which sorts after the keys of the
/// other clients.</summary>
/// <remarks>tests/Compatibility/ApiResponses compiles this folder too, and sends the same requests to Go's etcd.</remarks>
/// <param name="seed">Generators with the same seed share their keys.</param>
internal sealed class RandomRequests(ulong seed, Func<KnownState> state, SimRandom chance)
{
    private const long FirstLease = 9_000_000;

    private readonly int _keys = SimRandom.For(seed, "keys").Magnitude(4, 255);
    private readonly int _keyPadding = SimRandom.For(seed, "key sizes").OneOf(0, 0, 30, 240, 300);
    private readonly int _mostValueBytes = chance.Magnitude(16, 8000);
    private readonly int _ranges = chance.Magnitude(500, 7000);

    public string KeyText() => KeyText(chance.Below(_keys));

    public long Lease() => FirstLease + chance.Below(4);

    /// <summary>Mostly near the newest or the compacted revision, on either side.</summary>
    public long Revision() =>
        Math.Max(1, chance.OneOf(state().Revision + 2 - chance.Magnitude(1, 127), state().Compacted + chance.Between(-1, 3)));

    public RangeRequest Range()
    {
        var range = new RangeRequest
        {
            Revision = Maybe(3000, Revision()),
            Limit = Maybe(4000, chance.Magnitude(1, 31)),
            Serializable = chance.Chance(3000),
            KeysOnly = chance.Chance(2000),
            CountOnly = chance.Chance(1000),
            SortOrder = (SortOrder)Maybe(3000, chance.Chance(200) ? 7 : chance.Below(3)),
            SortTarget = (SortTarget)Maybe(3000, chance.Below(5)),
            MinModRevision = Maybe(600, Revision()),
            MaxModRevision = Maybe(600, Revision()),
            MinCreateRevision = Maybe(600, Revision()),
            MaxCreateRevision = Maybe(600, Revision()),
        };
        (range.Key, range.RangeEnd) = chance.Chance(1500) ? (CopyFromUtf8("\0"), CopyFromUtf8("\0")) : Keys(ranges: 7000);
        return range;
    }

    public PutRequest Put()
    {
        bool ignoresValue = chance.Chance(500), ignoresLease = chance.Chance(500), isInvalid = chance.Chance(500);
        return new PutRequest
        {
            Key = Keys(ranges: 0).Key,
            Value = ignoresValue && !isInvalid ? Empty : Value(),
            Lease = ignoresLease && !isInvalid ? 0 : Maybe(2500, Lease()),
            IgnoreValue = ignoresValue,
            IgnoreLease = ignoresLease,
            PrevKv = chance.Chance(3000),
        };
    }

    public DeleteRangeRequest Delete()
    {
        (ByteString key, ByteString end) = Keys(_ranges);
        return new DeleteRangeRequest { Key = key, RangeEnd = end, PrevKv = chance.Chance(4000) };
    }

    public TxnRequest Txn(bool isReadOnly, int depth = 0)
    {
        return new TxnRequest { Compare = { Several(2, Comparison) }, Success = { Several(5, Next) }, Failure = { Several(3, Next) } };

        RequestOp Next() => chance.Below(isReadOnly ? 3 : 10) switch
        {
            0 when depth < 2 => new RequestOp { RequestTxn = Txn(isReadOnly, depth + 1) },
            < 3 => new RequestOp { RequestRange = Range() },
            < 5 => new RequestOp { RequestDeleteRange = Delete() },
            _ => new RequestOp { RequestPut = Put() },
        };
    }

    private Compare Comparison()
    {
        (ByteString key, ByteString end) = Keys(ranges: 2500);
        Protocol.Kv.KeyValue near = state().Keys[Ranges.Find(state().Keys, key, end)].FirstOrDefault() ?? new();
        Compare compare = chance.Below(5) switch
        {
            0 => new() { Target = CompareTarget.Version, Version = near.Version + chance.Between(-1, 2) },
            1 => new() { Target = CompareTarget.Create, CreateRevision = near.CreateRevision + chance.Between(-1, 2) },
            2 => new() { Target = CompareTarget.Mod, ModRevision = near.ModRevision + chance.Between(-1, 2) },
            3 => new() { Target = CompareTarget.Lease, Lease = chance.OneOf(near.Lease, Lease()) },
            _ => new() { Target = CompareTarget.Value, Value = chance.OneOf(near.Value, Value()) },
        };
        (compare.Key, compare.RangeEnd, compare.Result) = (key, end, (CompareResult)chance.Below(4));
        return compare;
    }

    private (ByteString Key, ByteString End) Keys(int ranges)
    {
        int first = chance.Below(_keys);
        string end = !chance.Chance(ranges) ? "" : chance.Chance(1000) ? "\0" : KeyText(first + chance.Magnitude(1, 31) - chance.Below(3));
        return (CopyFromUtf8(chance.Chance(30) ? "" : KeyText(first)), CopyFromUtf8(end));
    }

    /// <summary>Neighbours differ only after their padding, so that the index has long separators and several levels.</summary>
    private string KeyText(int number) => $"x/{number / 3 * 3:000}{(number % 3 == 0 ? "" : $"{new string('-', _keyPadding)}{number % 3}")}";

    /// <summary>Some values are mostly zeros, which in a file look like sectors that were never written.</summary>
    private ByteString Value() => chance.Chance(300)
        ? Empty
        : CopyFromUtf8($"{chance.Below(1_000_000)}".PadRight(chance.Magnitude(4, _mostValueBytes), chance.OneOf('v', 'w', '\0')));

    private long Maybe(int perTenThousand, long value) => chance.Chance(perTenThousand) ? value : 0;

    private IEnumerable<T> Several<T>(int most, Func<T> draw) => Enumerable.Range(0, chance.Below(most + 1)).Select(_ => draw());
}
