using System.Security.Cryptography;
using Etcd.Cli;
using Etcd.Foundation.Files;
using Etcd.Restoring.Offline;
using Etcd.TestKit;

namespace Etcdutl.Tests;

/// <summary>Where <c>snapshot save</c> writes.</summary>
public sealed class SnapshotTargetTests : IDisposable
{
    private readonly TempDirectory _folder = new();
    private readonly MemoryStream _output = new();

    private string Path => _folder.Combine("s.db");

    [Fact]
    public void TwoSavesToOneName_EachLeaveAWholeFile()
    {
        byte[] one = Snapshot(1, 4096), two = Snapshot(2, 8192);
        using SnapshotTarget first = Open(Path);
        first.Write(one.AsSpan(0, 1000));
        using (SnapshotTarget second = Open(Path))
            Finish(second, two);
        Assert.Equal(two, File.ReadAllBytes(Path));

        Finish(first, one[1000..]);

        Assert.Equal(one, File.ReadAllBytes(Path));
        Assert.Equal([Path], Directory.GetFiles(_folder.Path));
    }

    [Fact]
    public void PartOfAKilledSave_IsReused()
    {
        File.WriteAllBytes(Path + ".part", new byte[100_000]);
        using (SnapshotTarget target = Open(Path))
            Finish(target, Snapshot(1, 4096));
        Assert.Equal(Snapshot(1, 4096), File.ReadAllBytes(Path));
        Assert.Equal([Path], Directory.GetFiles(_folder.Path));
    }

    [Theory]
    [InlineData("-")]
    [InlineData("file")]
    public void ChangedByte_IsFound_AndTheOldFileStays(string name)
    {
        File.WriteAllText(Path, "old");
        using (SnapshotTarget target = Open(name == "-" ? name : Path))
        {
            target.Write([7, .. Snapshot(1, 4096)[1..]]);
            Assert.NotNull(target.Flush(CancellationToken.None).FindMismatch());
        }
        Assert.Equal("old", File.ReadAllText(Assert.Single(Directory.GetFiles(_folder.Path))));
    }

    [Theory]
    [InlineData(1 << 20)]
    [InlineData((3 << 20) - 512)]
    public void SeveralBlocks_HaveTheRightChecksum(int bytes)
    {
        byte[] database = RandomNumberGenerator.GetBytes(bytes);
        using SnapshotTarget target = Open("-");
        Finish(target, [.. database, .. SHA256.HashData(database)]);
    }

    [Fact]
    public void PartChangedByAnotherProgram_IsRejected()
    {
        using SnapshotTarget target = Open(Path);
        target.Write(Snapshot(1, 4096));
        using (IFile other = RealFileSystem.Instance.OpenFile(target.PartPath!, FileOpenMode.ReadWrite))
            other.Write(0, [7]);
        Assert.Throws<ExitException>(() => target.Flush(CancellationToken.None));
    }

    [Fact]
    public void Dash_IsStandardOutput()
    {
        using SnapshotTarget target = Open("-");
        Finish(target, Snapshot(1, 4096));
        Assert.Equal(Snapshot(1, 4096), _output.ToArray());
    }

    public void Dispose()
    {
        _folder.Dispose();
        _output.Dispose();
    }

    private static byte[] Snapshot(byte content, int bytes)
    {
        byte[] database = [.. Enumerable.Repeat(content, bytes)];
        return [.. database, .. SHA256.HashData(database)];
    }

    private static void Finish(SnapshotTarget target, byte[] rest)
    {
        foreach (byte[] piece in rest.Chunk(700))
            target.Write(piece);
        SnapshotChecksum checksum = target.Flush(CancellationToken.None);
        Assert.Equal((true, null), (checksum.IsPresent, checksum.FindMismatch()));
        target.Keep();
    }

    private SnapshotTarget Open(string path) => SnapshotTarget.Open(path, new ByteWriter(_output));
}
