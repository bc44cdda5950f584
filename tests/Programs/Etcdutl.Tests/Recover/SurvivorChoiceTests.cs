using Etcd.Restoring.Offline;
using Etcd.Restoring.Offline.Recover;
using Etcd.TestKit;

namespace Etcdutl.Tests.Recover;

public sealed class SurvivorChoiceTests
{
    [Fact]
    public void Choose_LaterTerm_BeatsALongerLog()
    {
        Survivor longer = Of(1, 10, new TermRun(2, 30)), later = Of(2, 10, new(2, 12), new(3, 14));
        Assert.Same(later, SurvivorChoice.Choose([longer, later]));
        Assert.Equal(18UL, later.CountMissingOf(longer));
    }

    [Fact]
    public void Choose_SameTerm_TakesTheLongerLogWhateverIsCommitted()
    {
        Survivor longer = Of(2, 10, new TermRun(2, 30)), surer = Of(1, 20, new TermRun(2, 25));
        Assert.Same(longer, SurvivorChoice.Choose([surer, longer]));
        Assert.Equal((0UL, 5UL), (longer.CountMissingOf(surer), surer.CountMissingOf(longer)));
    }

    // Figure 8 of the raft paper: a leader of term 4 has committed the entry of term 2, and told the first survivor.
    [Fact]
    public void Choose_LaterTermLacksACommittedEntry_ComesLast()
    {
        Survivor committed = Of(2, 11, new TermRun(2, 11)), later = Of(1, 10, new(1, 10), new(3, 11));
        Assert.Same(committed, SurvivorChoice.Choose([later, committed]));
    }

    [Fact]
    public void Choose_EqualLogs_IsTheSameInAnyOrder()
    {
        Survivor one = Of(1, 10, new TermRun(2, 30)), two = Of(2, 29, new TermRun(2, 30));
        Assert.Same(one, SurvivorChoice.Choose([one, two]));
        Assert.Same(one, SurvivorChoice.Choose([two, one]));
    }

    [Theory]
    [InlineData(3, 1, false)]
    [InlineData(3, 2, true)]
    [InlineData(2, 1, true)]
    [InlineData(4, 2, true)]
    [InlineData(5, 2, false)]
    public void MeetEveryQuorum_NeedsHalfOfTheVoters(int voters, int survivors, bool expected)
    {
        ulong[] ids = [.. Enumerable.Range(1, voters).Select(static id => (ulong)id)];
        const ulong Learner = 99;
        Assert.Equal(expected, SurvivorChoice.MeetEveryQuorum([.. ids[..survivors], Learner, ids[0]], ids));
    }

    [Fact]
    public void Summary_Golden_IsWrittenAndRead()
    {
        string golden = File.ReadAllText(Path.Combine(Golden.Root, "survivor1.txt"));
        Survivor survivor = Of(0x8e9e05c52164694d, 120, new(4, 121), new(5, 123)) with { Name = "a:b é" };
        Assert.Equal(golden, SurvivorSummary.Write(survivor) + "\n");
        Assert.Equivalent(survivor, SurvivorSummary.Parse(golden), strict: true);
    }

    [Fact]
    public void Summary_CutOffOrMistypedAnywhere_IsRejected()
    {
        string whole = SurvivorSummary.Write(Of(7, 120, new TermRun(5, 123)));
        for (int i = 0; i < whole.Length; i++)
        {
            Assert.Throws<OfflineException>(() => SurvivorSummary.Parse(whole[..i]));
            Assert.Throws<OfflineException>(() => SurvivorSummary.Parse(whole[..i] + (whole[i] == '1' ? '2' : '1') + whole[(i + 1)..]));
        }
    }

    private static Survivor Of(ulong id, ulong committed, params TermRun[] tail) => new()
    {
        ClusterId = 0xcdf818194e3a8c32,
        MemberId = id,
        Name = $"m{id}",
        Term = tail[^1].Term,
        CommittedIndex = committed,
        Tail = tail,
        Revision = 90,
        UnappliedEntries = 3,
    };
}
