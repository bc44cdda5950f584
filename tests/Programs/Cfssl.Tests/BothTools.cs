using Etcd.TestKit;

namespace Cfssl.Tests;

/// <summary>Runs the original cfssl and ours with the same arguments.</summary>
internal static class BothTools
{
    private static long HalfMinute => DateTimeOffset.UtcNow.ToUnixTimeSeconds() / 30;

    /// <summary>Returns two runs of the same half minute, because both tools round or cut the time to a minute.</summary>
    public static (ToolResult Theirs, ToolResult Ours) RunAtOneTime(string[] arguments)
    {
        (ToolResult, ToolResult) results = default;
        Wait.Until(() =>
        {
            long began = HalfMinute;
            results = (DebianCfssl.Run(arguments), OurTool.Cfssl(arguments));
            return HalfMinute == began;
        });
        return results;
    }
}
