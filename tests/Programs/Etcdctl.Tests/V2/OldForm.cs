namespace Etcdctl.Tests.V2;

/// <summary>Runs etcdctl for the v2 API inside the test process.</summary>
internal static class OldForm
{
    private static readonly Dictionary<string, string> s_environment = new(StringComparer.Ordinal) { ["ETCDCTL_API"] = "2" };

    public static Task<ToolResult> RunAsync(params string[] arguments) => RunAsync("", arguments);

    public static Task<ToolResult> RunAsync(string input, string[] arguments) =>
        Tool.RunAsync(new ToolInput(input) { Environment = s_environment }, arguments);

    public static RunningTool Start(params string[] arguments) => Tool.Start(new ToolInput { Environment = s_environment }, arguments);
}
