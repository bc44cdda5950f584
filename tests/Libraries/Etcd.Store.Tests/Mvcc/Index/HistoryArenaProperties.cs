using Etcd.Store.Backend;
using Etcd.Store.Mvcc.Index;

namespace Etcd.Store.Tests.Mvcc.Index;

public sealed class HistoryArenaProperties
{
    [Fact]
    public void Append_ToManyKeysInStep_GrowsFewOfThemAtOnce()
    {
        var arena = new HistoryArena();
        int[] ids = new int[128];
        int mostGrown = 0;

        for (long main = 1; main <= 5000; main++)
        {
            int[] before = ids;
            ids = [.. ids.Select(id => arena.Append(id, new PastRevision(new Revision(main, 0), tombstone: false, bytesUpToHere: 1)))];
            mostGrown = main < 512 ? 0 : Math.Max(mostGrown, ids.Except(before).Count());
        }

        Assert.InRange(mostGrown, 1, 16);
    }

    [Theory]
    [InlineData(2, 20_000)] // Histories that are longer than a slab.
    [InlineData(300, 50)]
    [InlineData(20_000, 4)] // Several slabs of each small length.
    public void RandomChanges_MatchLists_AndLeaveNothing(int keys, int appendsPerTrim)
    {
        var random = new Random(keys);
        var arena = new HistoryArena();
        int[] ids = new int[keys];
        List<long>[] expected = [.. ids.Select(static _ => new List<long>())];
        void Set(int key, int id)
        {
            if (ids[key] != 0 && ids[key] != id)
                arena.Free(ids[key]);
            ids[key] = id;
        }

        for (long main = 1; main <= 100_000; main++)
        {
            int key = random.Next(keys);
            expected[key].Add(main);
            Set(key, arena.Append(ids[key], new PastRevision(new Revision(main, key), tombstone: main % 3 == 0, main << 14)));
            if (random.Next(appendsPerTrim) != 0)
                continue;
            int dropped = 1 + random.Next(expected[key].Count);
            expected[key].RemoveRange(0, dropped);
            Set(key, arena.Without(ids[key], dropped));
        }
        for (int key = 0; key < keys; key++)
        {
            Assert.Equal(
                expected[key].Select(main => (new Revision(main, key), main % 3 == 0)),
                Enumerable.Range(0, arena.Get(ids[key]).Count).Select(index => arena.Get(ids[key])[index]));
            Assert.Equal(expected[key].Sum() << 14, arena.Get(ids[key]).SizesOfFirst(expected[key].Count).HistoryBytes);
            Set(key, 0);
        }
        Assert.Equal(0, arena.Count);
        Assert.Distinct(arena.Slabs.OfType<HistoryArena.Slab>().Select(static slab => slab.BlockItems));
    }
}
