namespace Etcdctl.Tests.V2;

/// <summary>Commands of the v2 form that run until they are stopped.</summary>
[SystemTest]
public sealed class V2WatchTests(V2ServerFixture fixture)
{
    [Fact]
    public async Task Watch_Forever_TellsEachChangeUntilInterrupted()
    {
        string url = await fixture.UrlAsync();
        await OldForm.RunAsync("-C", url, "set", "watched/first", "0");
        string index = await IndexAsync(url, "watched/first");
        RunningTool watching = OldForm.Start("-C", url, "watch", "watched", "-r", "--forever", "--after-index", index);

        await OldForm.RunAsync("-C", url, "set", "watched/a", "1");
        await watching.OutputAsync("[set] /watched/a\n1\n");
        await OldForm.RunAsync("-C", url, "mkdir", "watched/dir");
        await OldForm.RunAsync("-C", url, "rm", "watched/a");
        await watching.OutputAsync("[delete] /watched/a\n");
        ToolResult result = await watching.InterruptAsync();

        Assert.Equal((0, "[set] /watched/a\n1\n[delete] /watched/a\nPrevNode.Value: 1\n", ""), (result.Code, result.Output, result.Error));
    }

    [Theory]
    [InlineData("before")]
    [InlineData("after")]
    [InlineData("without")]
    public async Task ExecWatch_FlagsInAnyPlace_RunsTheCommandPerChange(string place)
    {
        string url = await fixture.UrlAsync();
        string key = "executed/" + place;
        await OldForm.RunAsync("-C", url, "set", key, "0");
        string index = await IndexAsync(url, key);
        string[] flags = ["--after-index", index, "-r"];
        string[] command = ["sh", "-c", "echo $ETCD_WATCH_ACTION $ETCD_WATCH_KEY $ETCD_WATCH_VALUE $ETCD_WATCH_MODIFIED_INDEX"];
        RunningTool watching = OldForm.Start(["-C", url, "exec-watch", .. place switch
        {
            "before" => [.. flags, key, "--", .. command],
            "after" => [key, .. flags, "--", .. command],
            _ => (string[])[.. flags, key, .. command],
        }]);

        await OldForm.RunAsync("-C", url, "set", key, "1 2");

        await watching.OutputAsync($"set /{key} 1 2 {await IndexAsync(url, key)}\n");
        Assert.Equal(0, (await watching.InterruptAsync()).Code);
    }

    [Fact]
    public async Task ExecWatch_CommandThatIsNotThere_EndsWithItsName()
    {
        string url = await fixture.UrlAsync();
        await OldForm.RunAsync("-C", url, "set", "broken", "0");

        ToolResult result = await OldForm.RunAsync("-C", url, "exec-watch", "broken", "--after-index", "3", "--", "nosuchprogram");

        Assert.Equal((1, "exec: \"nosuchprogram\": executable file not found in $PATH\n"), (result.Code, result.Error));
    }

    [Fact]
    public async Task ClusterHealth_Forever_RepeatsUntilInterrupted()
    {
        RunningTool checking = OldForm.Start("-C", await fixture.UrlAsync(), "cluster-health", "-f");

        await checking.OutputAsync("cluster is healthy\n\nnext check after 10 second...\n\n");

        Assert.Equal(0, (await checking.InterruptAsync()).Code);
    }

    private static async Task<string> IndexAsync(string url, string key) =>
        (await OldForm.RunAsync("-C", url, "-o", "extended", "get", key)).Output.Split('\n').Single(line => line.StartsWith("Modified-Index: ", StringComparison.Ordinal)).Split(' ')[1];
}
