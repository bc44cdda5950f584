using System.Text;
using Etcd.Pki.Tools;
using Etcd.TestKit;

namespace Cfssl.Tests;

/// <summary>Runs our programs: inside the test for speed, or as processes of their own.</summary>
/// <remarks>Published programs always run as processes: only that shows what the machine-code compiler has left out.</remarks>
internal static class OurTool
{
    public static ToolResult Cfssl(params string[] arguments) => CfsslWithInput("", arguments);

    public static ToolResult CfsslWithInput(string input, params string[] arguments) =>
        Published("cfssl", arguments, input) ?? Run(console => CfsslProgram.RunAsync(arguments, console, TestContext.Current.CancellationToken).GetAwaiter().GetResult(), input);

    public static ToolResult SplitJson(string input, params string[] arguments) =>
        Published("cfssljson", arguments, input) ?? Run(console => global::Cfssljson.CfssljsonProgram.Run(arguments, console), input);

    /// <summary>The built program, for pipes and signals.</summary>
    public static string PathOf(string name) =>
        OurProgram.FindPublished(name) ?? (name == "cfssl-certinfo" ? $"{OurProgram.Jit("cfssl")}-certinfo" : OurProgram.Jit(name));

    private static ToolResult? Published(string name, string[] arguments, string input) =>
        OurProgram.FindPublished(name) is { } path ? RealTool.Run(path, arguments, input) : null;

    private static ToolResult Run(Func<ToolConsole, int> program, string input)
    {
        var output = new StringWriter { NewLine = "\n" };
        var error = new StringWriter { NewLine = "\n" };
        using var stream = new MemoryStream(Encoding.UTF8.GetBytes(input));
        int exitCode = program(new ToolConsole(stream, output, error, TimeProvider.System, IsInteractive: false));
        return new ToolResult(exitCode, output.ToString(), error.ToString());
    }
}
