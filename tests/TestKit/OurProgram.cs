using System.Diagnostics;

namespace Etcd.TestKit;

/// <summary>Our own programs, for tests that run them as processes.</summary>
public static class OurProgram
{
    /// <summary>A folder with published programs. <c>./dev test</c> sets it when it runs all tests, because the published server is what people run, and because it
    /// starts in a twentieth of the time: most of these tests start several.</summary>
    private const string Published = "ETCD_PUBLISHED_PROGRAMS";

    /// <summary>The published program if there is one, else the one that was built beside the running tests in the same configuration.</summary>
    /// <param name="name">Such as <c>etcd</c> or <c>etcdctl</c>.</param>
    public static string Path(string name) => FindPublished(name) ?? Built(name, "bin");

    /// <summary>How to start the server under the unit's filter of system calls.</summary>
    public static ProcessStartInfo Server(params IEnumerable<string> arguments) => StartInfo(Path("etcd"), arguments);

    /// <summary>How to start any program. If it is our server, it gets the unit's filter of system calls.</summary>
    public static ProcessStartInfo StartInfo(string program, params IEnumerable<string> arguments)
    {
        ProcessStartInfo start = program == FindPublished("etcd") || program == Built("etcd", "bin")
            ? new("/usr/bin/env", [.. SystemCallFilter.OfUnit, program, .. arguments])
            : new(program, arguments);
        foreach (string inherited in start.Environment.Keys.Where(static key => key.StartsWith("ETCD", StringComparison.Ordinal)).ToArray())
            start.Environment.Remove(inherited);
        return start;
    }

    /// <summary>The published program, or null if the tests were given none of that name.</summary>
    public static string? FindPublished(string name) =>
        Environment.GetEnvironmentVariable(Published) is { Length: > 0 } folder && System.IO.Path.Combine(folder, name) is var path && File.Exists(path) ? path : null;

    /// <param name="output">The build's output folder below the program's project.</param>
    public static string Built(string name, string output)
    {
        // tests/<project>/bin/<configuration>/<framework>/
        string framework = AppContext.BaseDirectory.TrimEnd('/');
        string configuration = System.IO.Path.GetDirectoryName(framework)!;
        string repository = System.IO.Path.GetFullPath(System.IO.Path.Combine(Golden.Root, "..", ".."));
        return System.IO.Path.Combine(
            repository, "apps", name, output, System.IO.Path.GetFileName(configuration), System.IO.Path.GetFileName(framework), name);
    }
}
