using Etcd.Archive.Recovery;
using Etcd.TestKit.Cluster;

namespace Etcd.Archive.Tests;

/// <summary>A restore gives what was asked for or fails, and the check names the object.</summary>
public sealed class DamageTests
{
    private readonly GoldenArchive _archive = new();

    public static TheoryData<string> Kinds => ["missing", "empty", "cut", "header altered", "payload altered", "another object"];

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task EachObject_Damaged_NoRevisionIsRestoredWrongly(string kind)
    {
        foreach (string name in _archive.Store.Names.Where(static name => !name.Contains("/proofs/", StringComparison.Ordinal)))
        {
            var archive = new GoldenArchive();
            Damage(archive, name, kind);
            int restored = 0;
            for (int revision = 1; revision <= GoldenTests.Keys.Length; revision++)
            {
                if (await TryAsync(archive, new() { Revision = revision }) is not { } keys)
                    continue;
                Assert.Equal(GoldenTests.Keys[revision - 1], keys);
                restored++;
            }
            Assert.True(restored >= 3, $"with {name} {kind}, only {restored} revisions are left");
            // Nothing can show that the last segment, or a whole base, ever existed.
            if (kind == "missing" && (name == GoldenArchive.Names.Segment(9) || name.Contains("/bases/", StringComparison.Ordinal)))
                continue;
            Assert.Contains(await archive.CheckAsync(), damage => damage.Message.Contains(name, StringComparison.Ordinal));
            Assert.Equal(GoldenTests.Keys[^1], await TryAsync(archive, new()) ?? GoldenTests.Keys[^1]);
        }
    }

    [Fact]
    public async Task AllSegments_Missing_BasesAreStillRestored()
    {
        foreach (string name in _archive.Store.Names.Where(static name => name.Contains("/log/", StringComparison.Ordinal)))
            _archive.Store[name] = null;
        Assert.EndsWith("--rev 7", (await AssertFailsAsync(new(), "timeline-0001/log is missing")).Fix, StringComparison.Ordinal);
        Assert.Equal(GoldenTests.Keys[6], await _archive.KeysAtAsync(new() { Revision = 7 }));
    }

    [Fact]
    public async Task NewestBase_Damaged_OlderOneIsUsed()
    {
        Damage(_archive, _archive.Store.Names.Last(static name => name.Contains("/parts/", StringComparison.Ordinal)), "cut");
        Assert.Equal(GoldenTests.Keys[^1], await _archive.KeysAtAsync(new()));
    }

    [Theory]
    [InlineData(8)]
    [InlineData(9)]
    public async Task Segment_OfAnotherArchive_IsRejected(long sequence)
    {
        await _archive.ForgeAsync(sequence, static header => header with { Timeline = header.Timeline with { Id = "other" } });
        await AssertFailsAsync(new(), $"{GoldenArchive.Names.Segment(sequence)} belongs to another archive");
    }

    [Fact]
    public async Task Segment_ReplacedByASoundOne_BreaksTheChain()
    {
        await _archive.ForgeAsync(7, static header => header with { WriterId = 1 });
        await AssertFailsAsync(new(), "does not follow the segment before it");
    }

    [Fact]
    public async Task Replay_GivesAnotherRevisionThanTheMark_Fails()
    {
        await _archive.ForgeAsync(9, static header => header with { Mark = header.Mark with { Revision = 11 } });
        await AssertFailsAsync(new() { Revision = 11 }, "leads to revision 10 at index 24, where its writer had 11");
    }

    [Fact]
    public async Task Object_OfALaterVersion_IsNotCalledDamaged()
    {
        _archive.Replace(GoldenArchive.Names.Segment(9), "etcd-archive 1 ", "etcd-archive 3 ");
        Assert.Equal(ArchiveError.Rejected, (await AssertFailsAsync(new(), "has format version 3")).Error);
    }

    [Fact]
    public async Task Target_OutsideTheArchive_NamesTheNearestRevision()
    {
        Assert.Equal("the oldest is --rev 1", (await AssertFailsAsync(new() { Time = GoldenArchive.At(0) }, "before the oldest")).Fix);
        Assert.Equal("the newest is --rev 10", (await AssertFailsAsync(new() { Time = GoldenArchive.At(30) }, "after the newest")).Fix);
        await AssertFailsAsync(new() { Revision = 11 }, "after the newest");
        await AssertFailsAsync(new() { Timeline = 2 }, "has no timeline 2");
    }

    [Fact]
    public async Task Store_FailsAtEachRequest_NoFileIsLeft()
    {
        for (int failing = 0; ; failing++)
        {
            int requests = 0;
            _archive.Store.BeforeRequest = (_, _, _) => requests++ == failing ? throw MemoryObjectStore.Down() : Task.CompletedTask;
            if (await TryAsync(_archive, new() { Revision = 6 }) is { } keys)
                Assert.Equal(GoldenTests.Keys[5], keys);
            if (requests <= failing)
                return;
        }
    }

    private static void Damage(GoldenArchive archive, string name, string kind)
    {
        byte[] content = archive.Store[name]!;
        archive.Store[name] = kind switch
        {
            "missing" => null,
            "empty" => [],
            "cut" => content[..^1],
            "header altered" => [.. content[..165], (byte)(content[165] ^ 1), .. content[166..]],
            "payload altered" => [.. content[..^1], (byte)(content[^1] ^ 1)],
            _ => archive.Store[archive.Store.Names.First(other => other != name && other[..17] == name[..17])],
        };
    }

    /// <returns>Null if the restore failed, and left no file.</returns>
    private static async Task<string?> TryAsync(GoldenArchive archive, RecoveryTarget target)
    {
        archive.Disk.DeleteFile(GoldenArchive.Database);
        try
        {
            return await archive.KeysAtAsync(target);
        }
        catch (ArchiveException)
        {
            Assert.False(archive.Disk.FileExists(GoldenArchive.Database));
            return null;
        }
    }

    private async Task<ArchiveException> AssertFailsAsync(RecoveryTarget target, string message)
    {
        ArchiveException failure = await Assert.ThrowsAsync<ArchiveException>(() => _archive.RestoreAsync(target));
        Assert.Contains(message, failure.Message, StringComparison.Ordinal);
        return failure;
    }
}
