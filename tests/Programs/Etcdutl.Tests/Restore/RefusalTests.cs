using Etcd.TestKit;

namespace Etcdutl.Tests.Restore;

/// <summary>What restore refuses, with etcd's texts. It leaves no new files.</summary>
public sealed class RefusalTests : IDisposable
{
    private readonly TempDirectory _folder = new();
    private readonly string _snapshot;

    public RefusalTests() => _snapshot = Tool.Snapshot(_folder, "v35-mixed");

    [Theory, SystemTest]
    [InlineData(1, "couldn't find local name \"x\" in the initial cluster configuration", "--name", "x")]
    [InlineData(1, "URL scheme must be http, https, unix, or unixs: foo", "--initial-cluster", "default=foo")]
    [InlineData(1, "URL scheme must be http, https, unix, or unixs: foo", "--initial-advertise-peer-urls", "foo")]
    [InlineData(128, "--mark-compacted required if --revision-bump > 0", "--bump-revision", "5")]
    [InlineData(128, "--mark-compacted required if --revision-bump > 0", "--mark-compacted")]
    [InlineData(128, "snapshot restore requires exactly one argument", "another")]
    [InlineData(1, "invalid argument \"-5\" for \"--bump-revision\" flag: strconv.ParseUint: parsing \"-5\": invalid syntax", "--bump-revision", "-5")]
    public async Task Restore_BadFlags_RefusesAsGoDoes(int code, string complaint, params string[] flags) => await CheckBothAsync(_snapshot, code, complaint, flags);

    [Fact]
    public async Task Restore_BumpBehindTheLastRevision_Refuses() =>
        await CheckAsync(_snapshot, 1, "revision 69 cannot be raised by 9223372036854775807", "--bump-revision", "9223372036854775807", "--mark-compacted");

    [Fact, SystemTest]
    public async Task Restore_WithoutChecksum_RefusesUnlessTold()
    {
        Truncate(_snapshot, 65536);

        await CheckBothAsync(_snapshot, 1, "snapshot missing hash but --skip-hash-check=false");

        (await RestoreAsync(_snapshot, "--skip-hash-check")).Succeeded();
    }

    [Fact, SystemTest]
    public async Task Restore_ChangedFile_RefusesUnlessTold()
    {
        Flip(_snapshot, 17_000); // In a free page.

        ToolResult real = Tool.RunReal("snapshot", "restore", _snapshot, "--data-dir", _folder.Combine("theirs"));
        string complaint = real.Error.Split('\n').Single(static line => line.StartsWith("Error: ", StringComparison.Ordinal))["Error: ".Length..];
        Assert.StartsWith("expected sha256 [97 13 ", complaint, StringComparison.Ordinal);

        await CheckAsync(_snapshot, 1, complaint);
        (await RestoreAsync(_snapshot, "--skip-hash-check")).Succeeded();
    }

    [Theory]
    [InlineData(0)]
    [InlineData(100)]
    [InlineData(20_001)]
    [InlineData(32_768)]
    public async Task Restore_CutOffFile_RefusesWhateverItIsTold(int bytes)
    {
        Truncate(_snapshot, bytes);

        await CheckAsync(_snapshot, 1, "snapshot missing hash but --skip-hash-check=false");
        await CheckAsync(_snapshot, 1, "file size too small", "--skip-hash-check");
    }

    [Fact]
    public async Task Restore_DamagedPage_IsFoundWhereTheChecksumIsNot()
    {
        Truncate(_snapshot, 65536);
        foreach (int page in Enumerable.Range(3, 13))
            Flip(_snapshot, (page * 4096) + 10); // Number of elements.

        ToolResult result = await RestoreAsync(_snapshot, "--skip-hash-check");

        Assert.Equal(1, result.ExitCode);
        Assert.Contains("\nhint: ", result.Error, StringComparison.Ordinal);
        Assert.False(Directory.Exists(_folder.Combine("data")));
    }

    [Fact, SystemTest]
    public async Task Restore_MissingFile_Refuses()
    {
        string missing = _folder.Combine("missing");
        await CheckBothAsync(missing, 1, $"open {missing}: no such file or directory");
    }

    [Fact, SystemTest]
    public async Task Restore_DirectoryInUse_LeavesItAlone()
    {
        string data = Directory.CreateDirectory(_folder.Combine("data")).FullName, precious = Path.Combine(data, "precious");
        File.WriteAllText(precious, "x");

        ToolResult result = await RestoreAsync(_snapshot);

        Assert.Equal((1, $"Error: data-dir \"{data}\" not empty or could not be read"), (result.ExitCode, result.Error.Split('\n')[0]));
        Assert.Equal(Tool.RunReal("snapshot", "restore", _snapshot, "--data-dir", data).Error.Split('\n')[0], result.Error.Split('\n')[0]);
        Assert.Equal([precious], Directory.GetFileSystemEntries(data));
    }

    [Fact]
    public async Task Restore_WhatAnInterruptedOneLeft_IsNamed()
    {
        Directory.CreateDirectory(_folder.Combine("data/member.restoring/snap"));

        Assert.Contains("hint: it holds only what an interrupted restore left", (await RestoreAsync(_snapshot)).Error, StringComparison.Ordinal);
    }

    [Fact, SystemTest]
    public async Task Restore_LogDirectoryExists_Refuses()
    {
        string wal = Directory.CreateDirectory(_folder.Combine("wal")).FullName;

        await CheckBothAsync(_snapshot, 1, $"wal-dir \"{wal}\" exists", "--wal-dir", wal);

        Assert.True(Directory.Exists(wal));
    }

    [Fact]
    public async Task Restore_LogDirectoryCannotBeMade_LeavesNothing()
    {
        string file = _folder.Combine("file");
        File.WriteAllText(file, "");

        ToolResult result = await RestoreAsync(_snapshot, "--wal-dir", Path.Combine(file, "wal"));

        Assert.Equal(1, result.ExitCode);
        Assert.False(Directory.Exists(_folder.Combine("data")));
    }

    public void Dispose() => _folder.Dispose();

    private static void Truncate(string path, long bytes)
    {
        using FileStream file = File.OpenWrite(path);
        file.SetLength(bytes);
    }

    private static void Flip(string path, long offset)
    {
        using FileStream file = File.Open(path, FileMode.Open);
        file.Position = offset;
        int value = file.ReadByte();
        file.Position = offset;
        file.WriteByte((byte)(value ^ 0x55));
    }

    private Task<ToolResult> RestoreAsync(string snapshot, params string[] flags) =>
        Tool.RunAsync(["snapshot", "restore", snapshot, "--data-dir", _folder.Combine("data"), .. flags]);

    /// <summary>Go's program says the same.</summary>
    private async Task CheckBothAsync(string snapshot, int code, string complaint, params string[] flags)
    {
        ToolResult real = Tool.RunReal(["snapshot", "restore", snapshot, "--data-dir", _folder.Combine("theirs"), .. flags]);
        Assert.Equal((code, true), (real.ExitCode, real.Error.Contains($"Error: {complaint}\n", StringComparison.Ordinal)));
        await CheckAsync(snapshot, code, complaint, flags);
    }

    private async Task CheckAsync(string snapshot, int code, string complaint, params string[] flags)
    {
        ToolResult result = await RestoreAsync(snapshot, flags);
        Assert.Equal(code, result.ExitCode);
        Assert.Contains($"Error: {complaint}", result.Error, StringComparison.Ordinal);
        Assert.False(Directory.Exists(_folder.Combine("data")));
    }
}
