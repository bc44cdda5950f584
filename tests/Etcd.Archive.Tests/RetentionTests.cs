using Etcd.Archive.Format;
using Etcd.Archive.Reading;
using Etcd.Archive.Writing;

namespace Etcd.Archive.Tests;

public sealed class RetentionTests
{
    /// <summary>A member that has just lost the chain to another may still take a base, and does not know the newest segments.</summary>
    [Fact]
    public async Task Base_WithALaterIndexAndAnEarlierAnchor_GoesWithItsSegments()
    {
        var archive = new GoldenArchive();
        Timeline timeline = (await Timeline.ReadAllAsync(archive.Store, default)).Single();
        (BaseHeader first, BaseHeader second) = (timeline.Bases[0], timeline.Bases[1]);
        using var objects = new ObjectWriter(archive.Store);
        BaseHeader header = first with { Name = $"{second.Name}f", Mark = second.Mark, DatabaseBytes = 1, V2Bytes = 0 };
        var late = new BaseWriter(objects, header, partBytes: 1);
        await late.AppendAsync(new byte[1], default);
        await late.CompleteAsync(default);

        timeline = (await Timeline.ReadAllAsync(archive.Store, default)).Single();
        await new Retention(timeline, TimeSpan.FromSeconds(1)).RunAsync(null, default);

        Assert.Empty(await archive.CheckAsync());
        Assert.Equal([second.Name], await archive.Store.ListAsync(GoldenArchive.Names.Bases, default));
    }
}
