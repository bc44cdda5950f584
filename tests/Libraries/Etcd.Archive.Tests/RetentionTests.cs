using Etcd.Archive.Format;
using Etcd.Archive.Reading;
using Etcd.Archive.Writing;

namespace Etcd.Archive.Tests;

public sealed class RetentionTests
{
    /// <summary>A member that has just lost the chain to another may still take a base, and does not know the newest segments.</summary>
    [Fact]
    public async Task Base_WithALaterIndexAndAnEarlierAnchor_StaysUntilALaterOneExpires()
    {
        var archive = new GoldenArchive();
        Timeline timeline = (await Timeline.ReadAllAsync(archive.Store, default)).Single();
        (BaseHeader first, BaseHeader second) = (timeline.Bases[0], timeline.Bases[1]);
        (string late, string next) = ($"{second.Name}e", $"{second.Name}f");
        var objects = new ObjectWriter(archive.Store);
        await objects.CreateAsync(GoldenArchive.Names.Proof(7), timeline.LastProof! with { Base = late }, default, default);

        Assert.Equal([second.Name, late], await AddAndExpireAsync(first with { Name = late, Mark = second.Mark }));
        Assert.Equal([next], await AddAndExpireAsync(second with { Name = next }));

        async Task<IReadOnlyList<string>> AddAndExpireAsync(BaseHeader header)
        {
            var writer = new BaseWriter(objects, header with { DatabaseBytes = 1, V2Bytes = 0 }, partBytes: 1);
            await writer.AppendAsync(new byte[1], default);
            await writer.CompleteAsync(default);
            await new Retention((await Timeline.ReadAllAsync(archive.Store, default)).Single(), TimeSpan.FromSeconds(1))
                .RunAsync(null, default);
            Assert.Empty(await archive.CheckAsync());
            return await archive.Store.ListAsync(GoldenArchive.Names.Bases, default);
        }
    }

    [Fact]
    public async Task Probes_ThatALockHasKept_AreDeletedOnceItAllows()
    {
        var archive = new GoldenArchive();
        (string locked, string free) = (Leftovers.ProbeName(Guid.Empty), Leftovers.ProbeName(Guid.AllBitsSet));
        archive.Store[locked] = archive.Store[free] = archive.Store["check-list"] = [];
        archive.Store.BeforeRequest = (_, name, _) =>
            name == locked ? throw new ArchiveException(ArchiveError.Unavailable, "locked", "") { IsLocked = true } : Task.CompletedTask;

        Timeline timeline = (await Timeline.ReadAllAsync(archive.Store, default)).Single();
        await new Retention(timeline, TimeSpan.FromSeconds(1)).RunAsync(null, default);

        Assert.Equal([locked, "check-list"], archive.Store.Names.Where(static name => name.StartsWith("check", StringComparison.Ordinal)));
    }
}
