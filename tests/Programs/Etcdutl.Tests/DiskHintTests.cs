using System.Text;
using Etcd.Cli;
using Etcd.Foundation.Files;

namespace Etcdutl.Tests;

public sealed class DiskHintTests
{
    private const int NoSpace = 28; // ENOSPC

    private static FileInUseException Held => new(new IOException("held"));

    [Fact]
    public async Task Command_OnAHeldFile_AsksToCloseItsProgram() =>
        Assert.Equal("Error: held\nhint: close the program that has that file open\n", await ErrorOfAsync(Held));

    [Fact]
    public async Task Command_OnAFullDisk_AsksForRoom() =>
        Assert.Equal("Error: full\nhint: make room on that disk\n", await ErrorOfAsync(new IOException("full", NoSpace)));

    [Fact]
    public async Task Restore_OnAHeldFile_DoesNotAskForRoom() => Assert.Equal(
        "Error: cannot restore: held\nhint: the old data is untouched; close the program that has that file open\n",
        await ErrorOfAsync(UntouchedData.Explain("restore", Held, "a copy")));

    [Fact]
    public void Problem_ThatNamesItsFile_IsNotNamedTwice() =>
        Assert.Equal("write a: full", FileProblem.Describe("write", "a", new IOException("write a: full")));

    private static async Task<string> ErrorOfAsync(Exception problem)
    {
        using var errors = new MemoryStream();
        var terminal = new Terminal(Stream.Null, new ByteWriter(Stream.Null), new ByteWriter(errors), new Dictionary<string, string>());
        Assert.Equal(1, await Program.ComplainAsync(terminal, CancellationToken.None, () => Task.FromException<int>(problem)));
        return Encoding.UTF8.GetString(errors.ToArray());
    }
}
