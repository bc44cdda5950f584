using ClusterFaults.History;

namespace ClusterFaults;

/// <summary>The judge finds what is wrong and lets pass what is right.</summary>
public sealed class HistoryCheckTests
{
    private static readonly Dictionary<long, Change> s_changes = new()
    {
        [2] = new Change(2, "a", "1"),
        [3] = new Change(3, "b", "1"),
        [4] = new Change(4, "a", "2"),
    };

    [Fact]
    public void Judge_SoundHistory_FindsNothing() =>
        Assert.Empty(HistoryCheck.Judge([Write(0, 1, "a", "1", 2), Read(2, 3, "a", "1", 3, 2), Write(2, 6, "a", "2", 4), Read(4, 5, "a", "1", 3, 2), Read(7, 8, "b", "1", 4, 3), Read(7, 8, "c", null, 4, 0)], s_changes));

    [Fact]
    public void Judge_LostWrite_IsFound() => Expect("is lost", Write(0, 1, "a", "9", 5));

    [Fact]
    public void Judge_WriteUnderAnotherRevision_IsFound() => Expect("was acknowledged as", Write(0, 1, "a", "2", 3));

    [Fact]
    public void Judge_RevisionGivenTwice_IsFound() => Expect("was given to", Write(0, 1, "a", "1", 2), Write(0, 1, "a", "1", 2));

    [Fact]
    public void Judge_OldValueAtANewRevision_IsFound() => Expect("showed 1", Read(0, 1, "a", "1", 4, 2));

    [Fact]
    public void Judge_StaleRead_IsFound() => Expect("had been answered before", Write(0, 1, "a", "2", 4), Read(2, 3, "a", "1", 3, 2));

    [Fact]
    public void Judge_WriteBeforeAnEarlierOne_IsFound() => Expect("had been answered before", Write(0, 1, "b", "1", 3), Write(2, 3, "a", "1", 2));

    private static void Expect(string fault, params Recorded[] operations) =>
        Assert.Contains(fault, Assert.Single(HistoryCheck.Judge(operations, s_changes)), StringComparison.Ordinal);

    private static Recorded Write(long started, long ended, string key, string value, long revision) =>
        new(started, ended, IsWrite: true, key, value, revision, 0);

    private static Recorded Read(long started, long ended, string key, string? value, long revision, long modRevision) =>
        new(started, ended, IsWrite: false, key, value, revision, modRevision);
}
