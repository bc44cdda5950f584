using Etcd.Cli;
using Etcd.Cli.Text;
using Etcd.TestKit;

namespace Etcdutl.Tests;

/// <summary>Runs etcdutl, ours inside the test process.</summary>
internal static class Tool
{
    /// <summary>Tests that start servers run one after the other: a small machine is too slow for all at once.</summary>
    public const string Servers = "servers";

    public static Task<ToolResult> RunAsync(params string[] arguments) => RunAsync(Stream.Null, arguments);

    public static Task<ToolResult> RunAsync(Stream input, params string[] arguments) => RunAsync(input, isTyped: false, arguments);

    /// <summary>As at a terminal, where a person answers its questions.</summary>
    public static Task<ToolResult> TypeAsync(string answers, params string[] arguments) =>
        RunAsync(new MemoryStream(GoString.Encode(answers)), isTyped: true, arguments);

    public static Task<ToolResult> RunAsync(Dictionary<string, string> variables, params string[] arguments) =>
        RunAsync(Stream.Null, isTyped: false, arguments, variables);

    private static async Task<ToolResult> RunAsync(
        Stream input, bool isTyped, string[] arguments, Dictionary<string, string>? variables = null)
    {
        using var output = new MemoryStream();
        using var error = new MemoryStream();
        using var interruption = new Interruption();
        var terminal = new Terminal(input, new ByteWriter(output), new ByteWriter(error), variables ?? [])
        {
            IsInputTyped = () => isTyped,
        };
        int code = await Program.RunAsync(arguments, terminal, interruption);
        return new ToolResult(code, GoString.Decode(output.ToArray()), GoString.Decode(error.ToArray()));
    }

    /// <summary>Go's etcdutl 3.5, if it is there.</summary>
    public static ToolResult RunReal(params string[] arguments) => RealTool.Run(RealTool.RequireEtcd35("etcdutl"), arguments);

    /// <summary>Unpacks a golden snapshot.</summary>
    public static string Snapshot(TempDirectory folder, string set)
    {
        string path = folder.Combine(set + ".snapshot.db");
        File.WriteAllBytes(path, Golden.ReadGzip(set + ".snapshot.db"));
        return path;
    }
}
