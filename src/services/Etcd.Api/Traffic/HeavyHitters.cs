using System.Text;
using Etcd.Protocol.Traffic;
using Google.Protobuf;

namespace Etcd.Api.Traffic;

/// <summary>What some calls amount to.</summary>
internal readonly record struct Tally(long Reads, long Writes, long Rejected, long Bytes)
{
    public Tally Plus(in Tally other) => new(Reads + other.Reads, Writes + other.Writes, Rejected + other.Rejected, Bytes + other.Bytes);

    public Usage ToUsage() => new() { Reads = Reads, Writes = Writes, Rejected = Rejected, Bytes = Bytes };
}

/// <summary>The heaviest of any number of names, in fixed memory: Misra and Gries' summary, reduced by its median
/// when it is full.</summary>
/// <remarks>A name's true weight lies between what was counted since it entered the table, and that plus the floor at its entry. A name
/// that is not in the table weighs the floor at most. Raising the floor by d uses up d of each of <see cref="Capacity"/> / 2 names, so
/// the floor never exceeds 2 / <see cref="Capacity"/> of the total weight. Not thread-safe.</remarks>
internal sealed class HeavyHitters(bool byBytes)
{
    public const int Capacity = 1024, LongestName = 128, MostListed = 100;

    private readonly Dictionary<string, Counter> _counters = new(StringComparer.Ordinal);
    private long _floor;

    public void Add(ReadOnlySpan<char> name, in Tally tally)
    {
        name = name[..Math.Min(name.Length, LongestName)];
        if (!_counters.GetAlternateLookup<ReadOnlySpan<char>>().TryGetValue(name, out Counter? counter))
        {
            if (_counters.Count == Capacity)
                DropLighterHalf();
            _counters[name.ToString()] = counter = new Counter { Missed = _floor };
        }
        counter.Tally = counter.Tally.Plus(tally);
    }

    /// <param name="encoding">Gives the bytes of a name.</param>
    public Ranking Rank(Encoding encoding)
    {
        KeyValuePair<string, Counter>[] sorted = [.. _counters.OrderByDescending(one => WeightOf(one.Value))];
        return new Ranking
        {
            Names =
            {
                sorted.Take(MostListed).Select(one => new RankedName
                {
                    Name = ByteString.CopyFrom(one.Key, encoding),
                    Usage = one.Value.Tally.ToUsage(),
                    Error = one.Value.Missed,
                }),
            },
            UnlistedAtMost = sorted.Skip(MostListed).Select(one => AtMost(one.Value)).Append(_floor).Max(),
        };
    }

    private void DropLighterHalf()
    {
        long[] bounds = [.. _counters.Values.Select(AtMost)];
        Array.Sort(bounds);
        _floor = bounds[Capacity / 2];
        foreach ((string name, Counter counter) in _counters)
        {
            if (AtMost(counter) <= _floor)
                _counters.Remove(name);
        }
    }

    private long WeightOf(Counter counter) => byBytes ? counter.Tally.Bytes : counter.Tally.Reads + counter.Tally.Writes;

    private long AtMost(Counter counter) => WeightOf(counter) + counter.Missed;

    private sealed class Counter
    {
        public Tally Tally { get; set; }

        public long Missed { get; init; }
    }
}
