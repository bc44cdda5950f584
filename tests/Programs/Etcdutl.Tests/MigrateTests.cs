using Etcd.TestKit;
using Etcd.TestKit.Processes;

namespace Etcdutl.Tests;

/// <summary>Go's etcdutl 3.5 has no <c>migrate</c>; the texts are from the tests of its later versions.</summary>
[Collection(Tool.Servers)]
public sealed class MigrateTests : IDisposable
{
    private readonly TempDirectory _folder = new();

    [Fact]
    public async Task Migrate_UpAndDown_SetsAndRemovesTheVersion()
    {
        string data = Golden.Unpack("v35-mixed", _folder.Path), path = Path.Combine(data, "member/snap/db");
        string[] original = DirectoryDump.Database(path);

        Assert.Contains("\tupdated storage version\t{\"new-storage-version\": \"3.6.0\"}\n", (await RunAsync(data, "3.7")).Succeeded().Error, StringComparison.Ordinal);
        Assert.Equal(["meta 73746F7261676556657273696F6E 332E372E30"], DirectoryDump.Database(path).Except(original));
        Assert.Contains("\tstorage version up-to-date\t{\"storage-version\": \"3.7\"}\n", (await RunAsync(data, "3.7")).Succeeded().Error, StringComparison.Ordinal);

        (await RunAsync(data, "3.5")).Succeeded();

        Assert.Equal(original, DirectoryDump.Database(path));
        Assert.Contains("\tstorage version up-to-date\t{\"storage-version\": \"3.5\"}\n", (await RunAsync(data, "3.5")).Succeeded().Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("abc", 128, "wrong target version format, expected \"X.Y\", got \"abc\"")]
    [InlineData("3", 128, "wrong target version format, expected \"X.Y\", got \"3\"")]
    [InlineData("3.6.0", 128, "wrong target version format, expected \"X.Y\", got \"3.6.0\"")]
    [InlineData("3.a", 128, "failed to parse target version: strconv.ParseInt: parsing \"a\": invalid syntax")]
    [InlineData("3.4", 128, "target version \"3.4\" not supported. Minimal \"3.5\"")]
    [InlineData("3.8", 1, "cannot create migration plan: version \"3.8.0\" is not supported")]
    [InlineData("4.0", 1, "cannot create migration plan: changing major storage version is not supported")]
    public async Task Migrate_ToNoSuchVersion_IsRefused(string target, int code, string complaint)
    {
        ToolResult result = await RunAsync(Golden.Unpack("v37-mixed", _folder.Path), target);

        Assert.Equal((code, $"Error: {complaint}"), (result.ExitCode, result.Error.Split('\n')[0]));
    }

    [Fact]
    public async Task Migrate_ToAnUnknownVersionByForce_Obeys()
    {
        string data = Golden.Unpack("v37-mixed", _folder.Path);

        ToolResult result = (await RunAsync(data, "3.8", "--force")).Succeeded();

        Assert.Contains("\tforcefully set storage version\t{\"storage-version\": \"3.8\"}\n", result.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Migrate_DataOf34_SaysWhatIsMissing()
    {
        ToolResult result = await RunAsync(Golden.Unpack("v34-mixed", _folder.Path), "3.6");

        Assert.Equal(1, result.ExitCode);
        Assert.Contains("Error: missing term information\nhint: the directory is etcd 3.4's", result.Error, StringComparison.Ordinal);
    }

    /// <summary>The layout is right, but the older server does not start. The command warns about it.</summary>
    [Fact, SystemTest]
    public async Task Migrate_BelowTheClustersVersion_WarnsOfWhatTheOlderServerDoes()
    {
        string data = Golden.Unpack("v37-mixed", _folder.Path);

        ToolResult result = (await RunAsync(data, "3.5")).Succeeded();

        Assert.Contains("the cluster has agreed on a newer version", result.Error, StringComparison.Ordinal);
        using var older = new EtcdProcess(RealTool.RequireEtcd35("etcd"), data, "m1");
        Assert.NotEqual(0, older.RunToEnd());
    }

    public void Dispose() => _folder.Dispose();

    private static Task<ToolResult> RunAsync(string data, string target, params string[] flags) =>
        Tool.RunAsync(["migrate", "--data-dir", data, "--target-version", target, .. flags]);
}
