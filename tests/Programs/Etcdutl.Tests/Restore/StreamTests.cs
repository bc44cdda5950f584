using System.Formats.Tar;
using System.IO.Compression;
using System.IO.Pipes;
using Etcd.TestKit;

namespace Etcdutl.Tests.Restore;

/// <summary>Snapshots that are compressed, or come through a pipe.</summary>
public sealed class StreamTests : IDisposable
{
    private readonly TempDirectory _folder = new();
    private readonly string _plain;

    public StreamTests() => _plain = Tool.Snapshot(_folder, "v35-mixed");

    [Theory]
    [InlineData("file", true)]
    [InlineData("-", false)]
    [InlineData("-", true)]
    [InlineData("pipe", false)]
    [InlineData("pipe", true)]
    public async Task Commands_GiveTheSameAsForThePlainFile(string way, bool isCompressed)
    {
        byte[] bytes = isCompressed ? Compress(File.ReadAllBytes(_plain)) : File.ReadAllBytes(_plain);
        foreach (string[] command in (string[][])[["snapshot", "status"], ["hashkv"]])
            Assert.Equal(await Tool.RunAsync([.. command, _plain]), await RunAsync(way, bytes, command));

        (await Tool.RunAsync("snapshot", "restore", _plain, "--data-dir", _folder.Combine("plain"))).Succeeded();
        (await RunAsync(way, bytes, "snapshot", "restore", "--data-dir", _folder.Combine("data"))).Succeeded();
        Assert.Equal(DirectoryDump.Of(_folder.Combine("plain")), DirectoryDump.Of(_folder.Combine("data")));
    }

    [Theory]
    [InlineData("cut off", "snapshot missing hash")]
    [InlineData("empty", "snapshot missing hash")]
    [InlineData("changed", "expected sha256")]
    [InlineData("damaged", "gzip: invalid data")]
    [InlineData("zstd", "zstd -dc")]
    [InlineData("large", "it is not a snapshot")]
    public async Task BadStream_IsRejected_AndLeavesNothing(string fault, string complaint)
    {
        byte[] plain = File.ReadAllBytes(_plain), compressed = Compress(plain);
        byte[] bytes = fault switch
        {
            "cut off" => compressed[..(compressed.Length / 2)],
            "empty" => [],
            "large" => Compress(new byte[4 << 20]),
            "changed" => Compress([.. plain[..^1], (byte)~plain[^1]]),
            "damaged" => [.. compressed[..10], 0xff, .. compressed[11..]],
            _ => [0x28, 0xb5, 0x2f, 0xfd],
        };

        ToolResult result = await RunAsync("-", bytes, "snapshot", "restore", "--data-dir", _folder.Combine("data"));

        Assert.Equal(1, result.ExitCode);
        Assert.Contains(complaint, result.Error, StringComparison.Ordinal);
        Assert.False(Directory.Exists(_folder.Combine("data")));
    }

    [Fact]
    public async Task ZipOfOneFile_IsRead()
    {
        byte[] zip = Zip("etcd-snapshot");

        Assert.Equal(await Tool.RunAsync("snapshot", "status", _plain), await RunAsync("file", zip, "snapshot", "status"));
        (await RunAsync("file", zip, "snapshot", "restore", "--data-dir", _folder.Combine("data"))).Succeeded();
    }

    [Theory]
    [InlineData("two files", "file", "a zip archive of 2 files")]
    [InlineData("cut off", "file", "a zip archive that cannot be read")]
    [InlineData("zip", "-", "it is a zip archive")]
    [InlineData("tar", "file", "it is a tar archive")]
    [InlineData("tar.gz", "file", "its compressed content is a tar archive")]
    [InlineData("lz4", "file", "compressed with lz4")]
    public async Task PackedFileThatIsNotRead_IsCalledWhatItIs(string kind, string way, string complaint)
    {
        using var tar = new MemoryStream();
        using (var writer = new TarWriter(tar, leaveOpen: true))
            writer.WriteEntry(_plain, "snapshot.db");
        byte[] bytes = kind switch
        {
            "two files" => Zip("one", "two"),
            "cut off" => Zip("one")[..1000],
            "zip" => Zip("one"),
            "tar" => tar.ToArray(),
            "tar.gz" => Compress(tar.ToArray()),
            _ => [0x04, 0x22, 0x4d, 0x18],
        };

        ToolResult result = await RunAsync(way, bytes, "snapshot", "restore", "--data-dir", _folder.Combine("data"));

        Assert.Equal(1, result.ExitCode);
        Assert.Contains(complaint, result.Error, StringComparison.Ordinal);
    }

    public void Dispose() => _folder.Dispose();

    private static byte[] Compress(byte[] bytes)
    {
        using var compressed = new MemoryStream();
        using (var gzip = new GZipStream(compressed, CompressionLevel.Fastest))
            gzip.Write(bytes);
        return compressed.ToArray();
    }

    private byte[] Zip(params string[] names)
    {
        using var bytes = new MemoryStream();
        using (var zip = new ZipArchive(bytes, ZipArchiveMode.Create))
            Array.ForEach(names, name => zip.CreateEntryFromFile(_plain, name));
        return bytes.ToArray();
    }

    private async Task<ToolResult> RunAsync(string way, byte[] bytes, params string[] command)
    {
        if (way == "-")
            return await Tool.RunAsync(new MemoryStream(bytes), [.. command, "-"]);
        if (way == "file")
        {
            await File.WriteAllBytesAsync(_folder.Combine("s.gz"), bytes);
            return await Tool.RunAsync([.. command, _folder.Combine("s.gz")]);
        }
        OsKind.Unix.Require("/dev/fd");
        using var pipe = new AnonymousPipeServerStream(PipeDirection.Out);
        using var readingEnd = pipe.ClientSafePipeHandle;
        string path = $"/dev/fd/{pipe.GetClientHandleAsString()}";
        Task writing = Task.Run(() =>
        {
            using (pipe)
                pipe.Write(bytes);
        });
        ToolResult result = await Tool.RunAsync([.. command, path]);
        await writing;
        return result;
    }
}
