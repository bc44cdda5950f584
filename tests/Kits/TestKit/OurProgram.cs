using System.Diagnostics;

namespace Etcd.TestKit;

/// <summary>Our own programs, for tests that run them as processes. A test names the kind, and never gets another one instead.</summary>
public static class OurProgram
{
    private static readonly string s_repository = Path.GetFullPath(Path.Combine(Golden.Root, "..", ".."));
    private static readonly string s_withFailPoints = Path.Combine(s_repository, "out/tests-failpoints/etcd");

    /// <summary>The server with fail points, which only <c>./dev test</c> builds.</summary>
    public static string WithFailPoints => Require(s_withFailPoints);

    /// <summary>The program as machine code, which is what people run. With <c>ETCD_TEST_JIT=1</c> it is the ordinary build.</summary>
    /// <param name="name"><c>etcd</c>, <c>etcdctl</c> or <c>etcdutl</c>. The test's project file must refer to it.</param>
    public static string Native(string name) => Require(NativePath(name));

    /// <summary>The ordinary build, in the configuration of the running tests.</summary>
    public static string Jit(string name) => Require(JitPath(name));

    /// <summary>The program of the release under test; null unless <c>ETCD_PUBLISHED_PROGRAMS</c> names its folder.</summary>
    public static string? FindPublished(string name) =>
        Environment.GetEnvironmentVariable("ETCD_PUBLISHED_PROGRAMS") is { Length: > 0 } folder ? Path.Combine(folder, name) : null;

    /// <summary>How to start the native server under the unit's filter of system calls.</summary>
    public static ProcessStartInfo Server(params IEnumerable<string> arguments) => StartInfo(Native("etcd"), arguments);

    /// <summary>How to start any program, without this machine's <c>ETCD…</c> variables. Our server gets the unit's filter.</summary>
    public static ProcessStartInfo StartInfo(string program, params IEnumerable<string> arguments)
    {
        ProcessStartInfo start = IsServer(program)
            ? new("/usr/bin/env", [.. SystemCallFilter.OfUnit, program, .. arguments])
            : new(program, arguments);
        foreach (string inherited in start.Environment.Keys.Where(static key => key.StartsWith("ETCD", StringComparison.Ordinal)).ToArray())
            start.Environment.Remove(inherited);
        return start;
    }

    public static bool IsServer(string program) => program == NativePath("etcd") || program == s_withFailPoints;

    private static string NativePath(string name) => FindPublished(name)
        ?? (Environment.GetEnvironmentVariable("ETCD_TEST_JIT") == "1" ? JitPath(name) : Path.Combine(s_repository, "out/tests", name));

    private static string JitPath(string name)
    {
        // tests/<group>/<project>/bin/<configuration>/<framework>/
        var framework = new DirectoryInfo(AppContext.BaseDirectory);
        return Path.Combine(s_repository, "apps", name, "bin", framework.Parent!.Name, framework.Name, name);
    }

    private static string Require(string path)
    {
        Tier.RequireSystem(path);
        return File.Exists(path) ? path : throw RealTool.Missing($"{path} is not built; ./dev test with this test's name builds it");
    }
}
