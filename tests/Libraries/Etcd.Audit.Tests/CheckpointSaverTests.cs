using Etcd.Audit.Writing;
using Etcd.Foundation.Logging;

namespace Etcd.Audit.Tests;

[OnlyOn(OsKind.Linux, "the audit log")]
public sealed class CheckpointSaverTests
{
    [Fact]
    public void Save_AfterAnUnexpectedFailure_DoesNotDropCheckpointsSilently()
    {
        using Bench bench = new Bench().Start();
        // Without a folder, saving fails with something other than an I/O error.
        var saver = new CheckpointSaver(new StateDirectory(bench.Disk, folder: null!), bench.Loop, Logger.None);

        Exception first = Assert.ThrowsAny<Exception>(() => saver.Save([1]));

        Assert.Same(first, Record.Exception(() => saver.Save([2])));
    }
}
