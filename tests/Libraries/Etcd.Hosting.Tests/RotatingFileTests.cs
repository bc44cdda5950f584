using System.Diagnostics;
using System.IO.Compression;
using System.Text;
using Etcd.Hosting.Configuration;
using Etcd.TestKit;
using Microsoft.Extensions.Time.Testing;

namespace Etcd.Hosting.Tests;

public sealed class RotatingFileTests : IDisposable
{
    private static readonly byte[] s_line = Encoding.ASCII.GetBytes(new string('x', 400_000) + "\n");

    private readonly TempDirectory _folder = new();
    private readonly FakeTimeProvider _clock = new(new DateTimeOffset(2026, 1, 1, 0, 0, 0, TimeSpan.Zero))
    {
        AutoAdvanceAmount = TimeSpan.FromDays(1),
    };

    public void Dispose() => _folder.Dispose();

    [Fact]
    public void Settings_InAnyLetterCase_CountAsForGo() => Assert.Equal(
        new LogRotation(MaxMegabytes: 1, MaxAgeDays: 0, MaxBackups: 2, LocalTime: false, Compress: true),
        LogRotation.Parse("""{"maxsize": 5, "MaxSize": 1, "MAXBACKUPS": 2, "Compress": true}""", out _));

    /// <summary>Two lines fill a megabyte; of three old files two stay, named by their time, and no line is cut.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Write_FullFile_IsPutAsideAndOldOnesGo(bool compress)
    {
        Write(new LogRotation(MaxMegabytes: 1, MaxAgeDays: 0, MaxBackups: 2, LocalTime: false, compress), lines: 8);
        string ending = compress ? ".log.gz" : ".log";
        Assert.Equal(["etcd-2026-01-02T00-00-00.000" + ending, "etcd-2026-01-03T00-00-00.000" + ending, "etcd.log"], Files());
        using Stream old = File.OpenRead(_folder.Combine("etcd-2026-01-03T00-00-00.000" + ending));
        using var content = new MemoryStream();
        (compress ? new GZipStream(old, CompressionMode.Decompress) : old).CopyTo(content);
        Assert.Equal(2 * s_line.Length, content.Length);
    }

    [Fact]
    public void Write_OldFiles_GoWhenTheirDaysAreOver()
    {
        Write(new LogRotation(MaxMegabytes: 1, MaxAgeDays: 1, MaxBackups: 0, LocalTime: false, Compress: false), lines: 8);
        Assert.Equal(["etcd-2026-01-02T00-00-00.000.log", "etcd-2026-01-03T00-00-00.000.log", "etcd.log"], Files());
    }

    [Fact]
    public void Write_AfterTheClockWasSetBack_ReplacesNoFile()
    {
        File.WriteAllText(_folder.Combine("etcd-2026-01-01T00-00-00.000.log"), "earlier");
        Write(new LogRotation(MaxMegabytes: 1, MaxAgeDays: 0, MaxBackups: 0, LocalTime: false, Compress: false), lines: 3);
        Assert.Equal(["etcd-2026-01-01T00-00-00.000.log", "etcd-2026-01-01T00-00-00.001.log", "etcd.log"], Files());
    }

    [Theory, SystemTest]
    [InlineData(false)]
    [InlineData(true)]
    public void Write_FullFile_PassesItsRightsOn(bool compress)
    {
        if (!OperatingSystem.IsLinux())
            return;
        string path = _folder.Combine("etcd.log");
        File.WriteAllBytes(path, []);
        File.SetUnixFileMode(path, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.GroupRead | UnixFileMode.GroupWrite);
        if (Environment.IsPrivilegedProcess)
            Run("chown", "12345:23456", path);
        string rights = RightsOf(path);
        Assert.StartsWith("660 ", rights, StringComparison.Ordinal);

        Write(new LogRotation(MaxMegabytes: 1, MaxAgeDays: 0, MaxBackups: 0, LocalTime: false, compress), lines: 5);

        Assert.Equal([rights, rights, rights], Directory.GetFiles(_folder.Path).Select(RightsOf));
    }

    private static string RightsOf(string path) => Run("stat", "-c", "%a %u %g", path);

    private static string Run(string program, params string[] arguments)
    {
        var start = new ProcessStartInfo(program, arguments) { RedirectStandardOutput = true, UseShellExecute = false };
        using Process process = Process.Start(start)!;
        string output = process.StandardOutput.ReadToEnd();
        process.WaitForExit();
        return output;
    }

    private void Write(LogRotation rotation, int lines)
    {
        using var file = new RotatingFile(_folder.Combine("etcd.log"), rotation, _clock);
        for (int i = 0; i < lines; i++)
            file.Write(s_line);
    }

    private IEnumerable<string> Files() => Directory.GetFiles(_folder.Path).Select(static path => Path.GetFileName(path)).Order(StringComparer.Ordinal);
}
