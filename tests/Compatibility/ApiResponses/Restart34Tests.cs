using Etcd.TestKit;
using Etcd.TestKit.Processes;

namespace ApiResponses;

/// <summary>Go's 3.4 saves its position in the log only with some changes, so the next start applies the later entries again
/// (docs/compat/mixed-clusters.md#restarts-of-34).</summary>
public sealed class Restart34Tests
{
    private static readonly Dictionary<string, Call[]> s_histories = new(StringComparer.Ordinal)
    {
        ["lease"] = [Parse("Put", """{"key":"YQ==","lease":7}"""), Parse("LeaseGrant", """{"ID":7,"TTL":900}""")],
        ["alarm"] =
        [
            Parse("Put", """{"key":"Yg=="}"""), Parse("Alarm", """{"action":"ACTIVATE","alarm":"NOSPACE"}"""),
            Parse("DeleteRange", """{"key":"Yg=="}"""), Parse("Put", """{"key":"YQ=="}"""),
            Parse("Alarm", """{"action":"DEACTIVATE","alarm":"NOSPACE"}"""), Parse("LeaseGrant", """{"ID":7,"TTL":900}"""),
        ],
    };

    [Theory]
    [InlineData("lease", false, "a\n\n")]
    [InlineData("lease", true, "")]
    [InlineData("alarm", false, "a\n\n")]
    [InlineData("alarm", true, "")]
    public async Task RejectedPut_IsAppliedAtTheNextStart_OnlyByGo(string history, bool isOurs, string found)
    {
        string go = GoProgram.Find("3.4").Path;
        using var folder = new TempDirectory();
        using var member = EtcdProcess.StartNew(folder, go);
        using (var client = new RawClient(member.Endpoint, certificate: null))
        {
            foreach (Call call in s_histories[history])
                await client.SendAsync(call);
        }
        Assert.Equal("", member.Ctl.Run("get", "a"));

        member.Stop();
        member.Start(isOurs ? EtcdProgram.Ours : go);

        Assert.Equal(found, member.Ctl.Run("get", "a"));
        Assert.Contains("0000000000000007", member.Ctl.Run("lease", "list"), StringComparison.Ordinal);
        Assert.Equal("", member.Ctl.Run("alarm", "list"));
    }

    private static Call Parse(string method, string json) => DisputeTests.Parse(method, json, user: "");
}
