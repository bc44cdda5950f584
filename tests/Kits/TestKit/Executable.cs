namespace Etcd.TestKit;

/// <summary>Creates the scripts and programs that a test starts.</summary>
/// <remarks>Another process writes the file. If this one did, a child that a parallel test starts could inherit the open file, and
/// running it would fail with "Text file busy".</remarks>
public static class Executable
{
    public static void Write(string path, string script) => Install("/dev/stdin", path, script);

    public static void Copy(string source, string path) => Install(source, path, input: "");

    private static void Install(string source, string path, string input) =>
        RealTool.Run("/usr/bin/install", ["-D", source, path], input).Succeeded();
}
