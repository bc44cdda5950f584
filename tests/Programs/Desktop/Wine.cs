using System.Security.Cryptography;
using System.Text;
using Etcd.TestKit;

namespace Desktop;

/// <summary>Stands in for Windows: Debian's Wine, with Microsoft's runtime for win-x64.</summary>
public sealed class Wine : StandIn
{
    private const string Loader = "/usr/lib/wine/wine64", Server = "/usr/lib/wine/wineserver";

    /// <summary>The folder of the runtime. It is asked for in a test, because a fixture's constructor cannot skip one.</summary>
    private readonly Lazy<string> _runtime;

    public Wine() => _runtime = new(Boot);

    public override bool HasTls => false;

    public override string PathFor(string path) => "Z:" + path.Replace('/', '\\');

    public override void Dispose()
    {
        // Both concern only the server of this WINEPREFIX.
        if (Variables.ContainsKey("WINEPREFIX"))
            RealTool.Run("/bin/sh", ["-c", $"{Server} -k; {Server} -w"], environment: Variables, limit: Wait.Limit);
        base.Dispose();
    }

    /// <summary>Makes the program's .exe as the SDK does, by writing the path of its assembly over a placeholder.</summary>
    protected override string[] CommandFor(string program)
    {
        byte[] host = File.ReadAllBytes(Path.Combine(_runtime.Value, "apphost.exe"));
        byte[] placeholder = Encoding.ASCII.GetBytes(Convert.ToHexStringLower(SHA256.HashData("foobar"u8)));
        string folder = NewFolder(), path = Path.Combine(folder, Path.GetFileName(program) + ".exe");
        Encoding.UTF8.GetBytes(Path.GetRelativePath(folder, program) + ".dll\0", host.AsSpan(host.AsSpan().IndexOf(placeholder)));
        File.WriteAllBytes(path, host);
        return [Loader, path];
    }

    private string Boot()
    {
        RealTool.Require(Loader, "wine64");
        RealTool.RequirePrivateNetwork();
        string runtime = RealTool.RequireLibrary("dotnet-windows", "apphost.exe");
        Variables["WINEPREFIX"] = Variables["HOME"] = NewFolder();
        (Variables["WINEDEBUG"], Variables["LC_ALL"]) = ("-all", "C.UTF-8");
        Variables["DOTNET_ROOT"] = Variables["DOTNET_ROOT_X64"] = PathFor(runtime);
        // Under Wine 8, the runtime otherwise crashes when it frees generated code.
        Variables["DOTNET_EnableWriteXorExecute"] = "0";
        // No download of a browser, and no debugger that waits after a crash.
        Variables["WINEDLLOVERRIDES"] = "mshtml,winedbg.exe=";
        // Wine's services stay, and must not keep the pipes of the first program open.
        string boot = $"""
            set -e; {RealTool.Require("gcc", "gcc")} -Wall -Werror -shared -fPIC -o busy-folders.so "$0"
            exec >/dev/null 2>&1
            LD_PRELOAD=./busy-folders.so {Server} -p900
            WINEDLLOVERRIDES=mscoree,mshtml= {Loader} wineboot -i
            """;
        string[] arguments = ["-c", boot, Path.Combine(Golden.Root, "../Programs/Desktop/busy-folders.c")];
        RealTool.Run("/bin/sh", arguments, directory: NewFolder(), environment: Variables, limit: Wait.Limit).Succeeded();
        return runtime;
    }
}
