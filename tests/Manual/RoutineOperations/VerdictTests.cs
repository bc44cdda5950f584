namespace RoutineOperations;

/// <summary>The checks of the year find what they are there for. These need no server, so CI runs them.</summary>
public sealed class VerdictTests
{
    private readonly Ledger _ledger = new();

    [Theory]
    [InlineData("<a Modified>", false, 0)]
    [InlineData("<a Added>", false, 1)]
    [InlineData(null, false, 1)]
    [InlineData("<a Modified>", true, 0)]
    [InlineData("<a Added>", true, 1)]
    [InlineData(null, true, 0)]
    public void FaultsOfStore_AcknowledgedChange_MustBeThereUnlessADeleteMayHaveFollowed(string? value, bool hasFailedDelete, int faults)
    {
        _ledger.Acknowledged("a", Change.Modified);
        if (hasFailedDelete)
            _ledger.Sent("a", Change.Deleted);
        Dictionary<string, string> stored = value is null ? [] : new() { ["a"] = value };
        Assert.Equal(faults, _ledger.FaultsOfStore(stored).Count);
    }

    [Fact]
    public void FaultsOfStore_DeletedOrUnknownObject_IsAFault()
    {
        _ledger.Acknowledged("a", Change.Deleted);
        Assert.Equal(2, _ledger.FaultsOfStore(new Dictionary<string, string> { ["a"] = "<a Modified>", ["b"] = "<b Added>" }).Count);
    }

    [Fact]
    public void FaultsOfWatch_ChangeIsMissing_NamesIt()
    {
        _ledger.Acknowledged("a", Change.Deleted);
        _ledger.Watched("a", Change.Added, 1);
        _ledger.Watched("a", Change.Deleted, 3);
        Assert.Equal(["missed <a Modified>"], _ledger.FaultsOfWatch());
    }

    [Theory]
    [InlineData("b", 6, 0)]
    [InlineData("b", 4, 1)]
    [InlineData("a", 6, 1)]
    public void FaultsOfWatch_SecondEvent_MustBeNewAndLater(string name, long revision, int faults)
    {
        _ledger.Watched("a", Change.Added, 5);
        _ledger.Watched(name, Change.Added, revision);
        Assert.Equal(faults, _ledger.FaultsOfWatch().Count);
    }

    [Theory]
    [InlineData(0, 1)]
    [InlineData(1, 0)]
    public void Report_FailedRequest_IsAFaultUnlessTheEventAllowsIt(int mayFail, int faults)
    {
        var report = new Report();
        report.Add("event", TimeSpan.Zero, Tally.Empty.With(TimeSpan.Zero, "timeout").With(TimeSpan.Zero, null), mayFail);
        Assert.Equal(faults, report.Faults.Count);
    }
}
