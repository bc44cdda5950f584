using System.Text;
using Etcd.Archive;
using Etcd.Archive.Stores;
using Etcd.Audit.Format;
using Etcd.Audit.Reading;
using Etcd.Foundation.Logging;
using Etcd.Hosting.Auditing;
using Etcd.TestKit;

namespace Etcd.Hosting.Tests;

public sealed class CheckpointCopierTests : IDisposable
{
    private readonly TempDirectory _folder = new();
    private readonly IObjectStore _store;
    private readonly CheckpointCopier _copier;
    private AuditLine? _newest;

    public CheckpointCopierTests()
    {
        _store = ObjectStores.Open("file://" + _folder.Path);
        _copier = new CheckpointCopier(() => _newest, _store, Logger.None);
    }

    public void Dispose()
    {
        _store.Dispose();
        _folder.Dispose();
    }

    [Fact]
    public async Task ArchiveThatRejectsTheCopy_IsAProblemUntilItWorks()
    {
        await File.WriteAllTextAsync(_folder.Combine(ArchivedCheckpoints.Root), "");
        await CopyAsync(1);
        Assert.Equal("cannot copy its audit checkpoints to the archive", Assert.Single(_copier.FindProblems()).Summary);
        ArchiveException ofStore = await Assert.ThrowsAsync<ArchiveException>(
            () => _store.CreateAsync($"{ArchivedCheckpoints.Root}/other", new byte[1], CancellationToken.None));
        Assert.EndsWith(ofStore.Fix, Assert.Single(_copier.FindProblems()).Fix, StringComparison.Ordinal);
        File.Delete(_folder.Combine(ArchivedCheckpoints.Root));
        await CopyAsync(1);
        Assert.Empty(_copier.FindProblems());
    }

    [Fact]
    public async Task CheckpointOfAnotherHistory_IsReported_AndNotDeleted()
    {
        await _store.CreateAsync(ArchivedCheckpoints.NameOf(LineOf(2)), "other"u8.ToArray(), CancellationToken.None);
        for (int sequence = 1; sequence <= 4; sequence++)
            await CopyAsync(sequence);
        Assert.Equal("has an audit log that contradicts the archive", Assert.Single(_copier.FindProblems()).Summary);
        IReadOnlyList<string> names = await _store.ListAsync("audit/c", CancellationToken.None);
        Assert.Equal(["1", "2", "4"], names.Select(static name => name.TrimStart('0')));
    }

    private static AuditLine LineOf(int sequence) =>
        AuditLine.Parse(Encoding.UTF8.GetBytes($$"""{"seq":{{sequence}},"chain":"c","prev":"{{new string('0', 64)}}"}"""))!;

    private Task CopyAsync(int sequence)
    {
        _newest = LineOf(sequence);
        return _copier.CopyAsync(CancellationToken.None);
    }
}
