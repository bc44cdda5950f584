using System.Diagnostics;
using Etcd.Foundation.Platform;
using Etcd.TestKit;
using Etcd.TestKit.Processes;

namespace Desktop;

/// <summary>Runs programs of the ordinary build as another system would. This class stands in for macOS, by the portable side of the
/// seam.</summary>
public class StandIn : IDisposable
{
    private readonly TempDirectory _folder = new();

    public StandIn() => Variables[Os.PortableVariable] = "1";

    /// <summary>Whether its servers can do TLS.</summary>
    public virtual bool HasTls => true;

    protected Dictionary<string, string> Variables { get; } = new(StringComparer.Ordinal);

    /// <summary>Its name has a space and letters outside ASCII.</summary>
    public string NewFolder() => Directory.CreateDirectory(_folder.Combine($"Größe 日本 {Guid.NewGuid():N}")).FullName;

    /// <summary>An absolute path, as a program on that system would get it.</summary>
    public virtual string PathFor(string path) => path;

    /// <param name="program">Its path, without an extension.</param>
    public ToolResult Run(string program, params IEnumerable<string> arguments) => RealTool.Run(
        "/usr/bin/env", [.. CommandFor(program), .. arguments], directory: NewFolder(), environment: Variables, limit: 4 * Wait.Limit);

    /// <param name="script">For bash on Linux, in which <c>"$@"</c> starts the program.</param>
    public ToolResult RunInShell(string script, string program) =>
        RealTool.Run("bash", ["-c", script, "bash", .. CommandFor(program)], environment: Variables, limit: Wait.Limit);

    /// <summary>Starts our server, whose output is appended to a file.</summary>
    public (Daemon Server, int ProcessId) Start(string log, params IEnumerable<string> arguments)
    {
        // A shell's background job ignores SIGINT, and its children inherit that.
        ProcessStartInfo start = OurProgram.StartInfo(
            "/bin/sh",
            ["-c", "exec env --default-signal \"$@\" </dev/null >>\"$0\" 2>&1", log, .. CommandFor(OurProgram.Jit("etcd")), .. arguments]);
        foreach ((string name, string value) in Variables)
            start.Environment[name] = value;
        Process process = Process.Start(start)!;
        return (new Daemon(process, log), process.Id);
    }

    public virtual void Dispose()
    {
        _folder.Dispose();
        GC.SuppressFinalize(this);
    }

    protected virtual string[] CommandFor(string program) => [program];
}
