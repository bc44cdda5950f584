using Etcd.Foundation.Files;
using Etcd.Protocol.Raft;
using Etcd.TestKit;

namespace Etcd.Wal.Tests;

public sealed class RunningLogTests : IDisposable
{
    private static readonly ConfState s_members = new() { Voters = [1] };

    private readonly TempDirectory _folder = new();
    private readonly WriteAheadLog _log;

    public RunningLogTests() => _log = WriteAheadLog.Create(
        RealFileSystem.Instance, _folder.Combine("wal"), new MemberMetadata(1, 2).Encode(),
        new WalOptions { SegmentBytes = 4096, PreparesSegmentsInBackground = false });

    [Theory]
    [InlineData(0, "1@2 2@3 3@3")]
    [InlineData(2, "3@3")]
    public void ReplacedEntries_AreLeftOut(ulong after, string entries)
    {
        Save(term: 2, commit: 1, 1, 2, 3, 4);
        Save(term: 3, commit: 2, 2, 3);

        Assert.Equal(entries, Read(after));
    }

    [Theory]
    [InlineData(2, "1@2 2@2 3@3")]
    [InlineData(3, "1@2")]
    public void Snapshot_EndsTheEntries_OnlyIfItIsOfAnotherLog(ulong term, string entries)
    {
        Save(term: 2, commit: 1, 1, 2);
        _log.SaveSnapshot(new WalSnapshot(2, term, s_members));
        Save(term: 3, commit: 3, 3);

        Assert.Equal(entries, Read(after: 0));
    }

    [Fact]
    public void RestoredLog_DoesNotLeadFromAnEmptyDatabase()
    {
        Save(term: 1, commit: 1, 1);
        _log.SaveSnapshot(new WalSnapshot(1, 1, s_members));
        Save(term: 2, commit: 2, 2);

        Assert.Equal(("1@1", "2@2"), (Read(after: 0), Read(after: 1)));
    }

    [Fact]
    public void PurgedSegment_StaysReadable_OnlyIfItWasOpen()
    {
        for (ulong index = 1; index <= 20; index++)
            Save(term: 2, commit: index, index);
        using RunningLog? open = Open(after: 0);

        RealFileSystem.Instance.DeleteFile(WalReader.Segments(RealFileSystem.Instance, _folder.Combine("wal"))[0]);

        Assert.Equal((20, null), (open!.Read().Count(), Read(after: 0)));
    }

    public void Dispose()
    {
        _log.Dispose();
        _folder.Dispose();
    }

    private void Save(ulong term, ulong commit, params ulong[] indexes) =>
        _log.Save(new HardState(term, 1, commit), [.. indexes.Select(index => new Entry(term, index, EntryType.Normal, new byte[500]))]);

    private RunningLog? Open(ulong after) => RunningLog.Open(RealFileSystem.Instance, _folder.Combine("wal"), after);

    private string? Read(ulong after)
    {
        using RunningLog? log = Open(after);
        return log is null ? null : string.Join(' ', log.Read().Select(static entry => $"{entry.Index}@{entry.Term}"));
    }
}
