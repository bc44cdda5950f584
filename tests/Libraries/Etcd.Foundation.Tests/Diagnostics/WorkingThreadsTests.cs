using System.IO.Pipes;
using Etcd.Foundation.Diagnostics;
using Etcd.TestKit;
using Microsoft.Win32.SafeHandles;

namespace Etcd.Foundation.Tests.Diagnostics;

public sealed class WorkingThreadsTests
{
    [Fact]
    [OnlyOn(OsKind.Linux, "/proc")]
    public void Read_ThreadThatWaitsForAPipe_IsThereWithTheCallAndThePipe()
    {
        using var pipe = new AnonymousPipeServerStream(PipeDirection.Out);
        using var reader = new FileStream(new SafeFileHandle(pipe.ClientSafePipeHandle.DangerousGetHandle(), ownsHandle: false), FileAccess.Read, bufferSize: 0);
        var thread = new Thread(() => reader.ReadByte()) { Name = "waits-here" };
        thread.Start();
        WorkingThread? seen = null;
        SpinWait.SpinUntil(() => (seen = WorkingThreads.Read().FirstOrDefault(static thread => thread.Name == "waits-here" && thread.WaitsIn.Contains("pipe:[", StringComparison.Ordinal))) is not null, TimeSpan.FromSeconds(30));
        pipe.WriteByte(1);
        thread.Join();
        Assert.StartsWith("read pipe:[", seen?.WaitsIn, StringComparison.Ordinal);
        Assert.Equal("S", seen?.State);
    }

    [Fact]
    public void Read_FilesThatCannotBeRead_ListsTheThreadWithWhatIsKnown()
    {
        using var tasks = new TempDirectory();
        // A folder in the file's place is refused like a file of somebody else, also to root.
        Directory.CreateDirectory(tasks.Combine("7/syscall"));
        File.WriteAllText(tasks.Combine("7/stat"), "7 (a (b) c) D 1 7 7 0 -1 64 0 0 0 0 150 50 0 0 20 0\n");
        Directory.CreateDirectory(tasks.Combine("8/stat"));
        Assert.Equal([new WorkingThread("7", "a (b) c", "D", TimeSpan.FromSeconds(2), ""), new WorkingThread("8", "?", "?", TimeSpan.Zero, "")], WorkingThreads.Read(tasks.Path).OrderBy(static thread => thread.Id, StringComparer.Ordinal));
        Assert.Empty(WorkingThreads.Read(tasks.Combine("missing")));
    }
}
