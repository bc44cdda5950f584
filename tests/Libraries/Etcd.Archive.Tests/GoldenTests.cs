using Etcd.Archive.Format;
using Etcd.Archive.Reading;
using Etcd.Archive.Recovery;
using Etcd.Foundation.Files;
using Etcd.Store.Mvcc;

namespace Etcd.Archive.Tests;

/// <summary>Format version 1 stays readable.</summary>
public sealed class GoldenTests
{
    /// <summary>By revision, from 1.</summary>
    internal static readonly string[] Keys =
    [
        "", "a=1", "a=1 b=2", "a=1 b=2 leased=3", "b=2 leased=3", "b=4 leased=3", "b=4 c=5 leased=3", "b=4 c=5 d=6 leased=3", "b=4 c=5 d=6",
        "b=4 c=5 d=6 e=7",
    ];

    private readonly GoldenArchive _archive = new();

    [Fact]
    public async Task Restore_EachRevision_HasItsKeys()
    {
        for (int revision = 1; revision <= Keys.Length; revision++)
            Assert.Equal(Keys[revision - 1], await _archive.KeysAtAsync(new() { Revision = revision }));
    }

    [Theory]
    [InlineData(6.5, 1)]
    [InlineData(7.6, 3)]
    [InlineData(9.5, 3)]
    [InlineData(13.9, 7)]
    [InlineData(14.2, 7)]
    [InlineData(16.5, 9)]
    public async Task Restore_Time_HasNothingLater(double second, int revision) =>
        Assert.Equal(Keys[revision - 1], await _archive.KeysAtAsync(new() { Time = GoldenArchive.At(second) }));

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Restore_Newest_HasTheHashThatTheMemberHad(bool fromFirstBase)
    {
        if (fromFirstBase)
            _archive.Store[_archive.Store.Names.Last(static name => name.Contains("/bases/", StringComparison.Ordinal))] = null;
        using ReplayedState state = await _archive.RestoreAsync(new());
        Assert.Null(state.Kv.HashKv(0, out KeyValueHash hash));
        Assert.Equal(new KeyValueHash(749154077, 5, 10), hash);
        Assert.Equal(["alice"], state.Auth.Current.Users.Keys);
        Assert.Equal(["r"], state.Auth.Current.Roles.Keys);
        Assert.Equal(("v2", 0), (state.V2.ValueOf("/1/old"), state.Leases.Count));
    }

    [Fact]
    public async Task Restore_BeforeALeaseEnded_HasIt()
    {
        using ReplayedState state = await _archive.RestoreAsync(new() { Revision = 8 });
        Assert.Equal([0x694da2b2077aea05], state.Leases.List());
    }

    [Fact]
    public async Task Timeline_Read_SaysWhatItHolds()
    {
        Timeline timeline = Assert.Single(await Timeline.ReadAllAsync(_archive.Store, TestContext.Current.CancellationToken));
        RecoverableSpan span = Assert.Single(timeline.Spans);
        Assert.Equal((1, 10, 2, ""), (span.From.Revision, span.To.Revision, timeline.Bases.Count, timeline.LastProof!.Failure));
        Assert.Equal(timeline.Name, Claim.Read(RealFileSystem.Instance, GoldenArchive.Folder)!.Timeline);
        Assert.Empty(await _archive.CheckAsync());
    }

    [Fact]
    public async Task ClaimAndFirstSegment_AfterATimelineVanished_NameIt()
    {
        string folder = Path.Combine(GoldenArchive.Folder, "after-a-loss");
        _archive.Store["first"] =
            await File.ReadAllBytesAsync(Path.Combine(folder, "first-segment"), TestContext.Current.CancellationToken);
        SegmentHeader first =
            (await ArchiveObject.ReadAsync<SegmentHeader>(_archive.Store, "first", TestContext.Current.CancellationToken)).Header;
        Claim claim = Claim.Read(RealFileSystem.Instance, folder)!;
        Assert.Equal((1, "cc2a0644fa448564"), (first.Lost!.Number, first.Lost.Id));
        Assert.Equal((first.Timeline, Claim.HashOf("file:///srv/archive")), (claim.Timeline, claim.UrlHash));
        Assert.Equal([first.Lost], claim.Earlier);
    }

    [Theory]
    [InlineData("attempted", "9f639896bab5f9e1", null, "")]
    [InlineData("restored", null, "9f639896bab5f9e1", "032de672")]
    [InlineData("placed", null, "9f639896bab5f9e1", "032de672")]
    [InlineData("recovered", null, null, null)]
    [InlineData("given-up", null, null, null)]
    public void Claim_EachForm_IsReadAndWrittenToTheSameBytes(string form, string? timeline, string? former, string? urlHash)
    {
        string folder = Path.Combine(GoldenArchive.Folder, "claims", form);
        var claim = Claim.Read(RealFileSystem.Instance, folder);
        Assert.Equal((timeline, former, urlHash), (claim?.Timeline?.Id, claim?.Former?.Id, claim?.UrlHash));
        Assert.Equal(File.ReadAllBytes(Path.Combine(folder, Claim.FileName)), claim?.ToJson() ?? []);
    }
}
