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
    public async Task BadStream_IsRejected_AndLeavesNothing(string fault, string complaint)
    {
        byte[] plain = File.ReadAllBytes(_plain), compressed = Compress(plain);
        byte[] bytes = fault switch
        {
            "cut off" => compressed[..(compressed.Length / 2)],
            "empty" => [],
            "changed" => Compress([.. plain[..^1], (byte)~plain[^1]]),
            "damaged" => [.. compressed[..10], 0xff, .. compressed[11..]],
            _ => [0x28, 0xb5, 0x2f, 0xfd],
        };

        ToolResult result = await RunAsync("-", bytes, "snapshot", "restore", "--data-dir", _folder.Combine("data"));

        Assert.Equal(1, result.ExitCode);
        Assert.Contains(complaint, result.Error, StringComparison.Ordinal);
        Assert.False(Directory.Exists(_folder.Combine("data")));
    }

    public void Dispose() => _folder.Dispose();

    private static byte[] Compress(byte[] bytes)
    {
        using var compressed = new MemoryStream();
        using (var gzip = new GZipStream(compressed, CompressionLevel.Fastest))
            gzip.Write(bytes);
        return compressed.ToArray();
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
