using Etcd.Archive.Format;
using Etcd.Archive.Reading;

namespace Etcd.Archive.Tests;

/// <summary>Whatever is done to an archive, the check fails, or says what it cannot vouch for.</summary>
public sealed class VerifyPropertyTests
{
    private readonly GoldenArchive _archive = new();

    [Fact]
    public async Task AnyByte_ChangedOrCutOff_IsDamage()
    {
        foreach (string name in _archive.Store.Names)
        {
            byte[] sound = _archive.Store[name]!;
            // Every byte of the first line's start, which no hash covers, and a sample of the others.
            for (int at = 0; at < sound.Length; at += at < 16 ? 1 : 13)
            {
                foreach (int bits in at < 16 ? [1, 2, 3, 8] : (int[])[1])
                {
                    _archive.Store[name] = [.. sound[..at], (byte)(sound[at] ^ bits), .. sound[(at + 1)..]];
                    Assert.True(await SayAsync() is null, $"byte {at} of {name} changed");
                }
                _archive.Store[name] = sound[..at];
                Assert.True(await SayAsync() is null, $"{name} cut at {at}");
            }
            _archive.Store[name] = [.. sound, 0];
            Assert.True(await SayAsync() is null, $"{name} extended");
            _archive.Store[name] = sound;
        }
    }

    [Fact]
    public async Task AnyTwoObjects_Swapped_AreDamage()
    {
        foreach ((string one, string other) in Pairs().Where(static pair => pair.One != pair.Other))
        {
            (_archive.Store[one], _archive.Store[other]) = (_archive.Store[other], _archive.Store[one]);
            Assert.True(await SayAsync() is null, $"{one} and {other} swapped");
            (_archive.Store[one], _archive.Store[other]) = (_archive.Store[other], _archive.Store[one]);
        }
    }

    [Fact]
    public async Task AnyOneOrTwoObjects_Removed_AreDamageOrChangeWhatIsVouchedFor()
    {
        string? whole = await SayAsync();
        Assert.NotNull(whole);
        foreach ((string one, string other) in Pairs())
        {
            var archive = new GoldenArchive();
            (archive.Store[one], archive.Store[other]) = (null, null);
            if (await SayAsync(archive) is not { } said)
                continue;
            Assert.NotEqual(whole, said);
            // What it passes can be restored, from end to end.
            foreach (RecoverableSpan span in (await Timeline.ReadAllAsync(archive.Store, default)).SelectMany(static each => each.Spans))
            {
                foreach (long revision in new[] { span.From.Revision, span.To.Revision })
                    Assert.Equal(GoldenTests.Keys[revision - 1], await archive.KeysAtAsync(new() { Revision = revision }));
            }
        }
    }

    [Fact]
    public async Task LastSegments_RemovedUpToBeforeABase_AreDamage()
    {
        for (long sequence = 4; sequence <= 9; sequence++)
            _archive.Store[GoldenArchive.Names.Segment(sequence)] = null;
        Timeline timeline = Assert.Single(await Timeline.ReadAllAsync(_archive.Store, TestContext.Current.CancellationToken));
        Assert.Matches("is missing", timeline.End.Damage!.Message);
        Assert.Equal(timeline.Bases[^1].Anchor.Sequence + 1, timeline.End.NextSequence);
    }

    [Fact]
    public async Task Segment_FarBeyondTheOthersOrInALoop_EndsTheCheckWithDamage()
    {
        const long Far = 900_000_000_000;
        var writer = new ObjectWriter(_archive.Store);
        SegmentHeader head = Assert.Single(await Timeline.ReadAllAsync(_archive.Store, default)).Head;
        await writer.CreateAsync(GoldenArchive.Names.Segment(Far), head with { Sequence = Far }, default, default);
        Assert.Contains(
            await _archive.CheckAsync(), static damage => damage.Message.EndsWith($"up to {Far - 1}", StringComparison.Ordinal));
        await _archive.ForgeAsync(Far, static header => header with { RunStart = Far + 1 });
        Assert.Null(await SayAsync());
    }

    private IEnumerable<(string One, string Other)> Pairs() =>
        _archive.Store.Names.SelectMany((one, i) => _archive.Store.Names.Skip(i).Select(other => (one, other)));

    /// <returns>What the check vouches for; null if it fails.</returns>
    private async Task<string?> SayAsync(GoldenArchive? archive = null)
    {
        try
        {
            Timeline timeline = Assert.Single(await Timeline.ReadAllAsync((archive ?? _archive).Store, default));
            var check = new ArchiveCheck(timeline, progress: null);
            return (await check.RunAsync(default)).Count > 0 ? null
                : $"{string.Join(' ', timeline.Spans)} {timeline.Bases.Count} {check.Proofs} {string.Join(' ', check.Doubts)}";
        }
        catch (ArchiveException)
        {
            return null;
        }
    }
}
