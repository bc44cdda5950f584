using Etcd.TestKit;

namespace Consumers.Programs;

/// <summary>This project's Python and JavaScript files, and their interpreters.</summary>
internal static class Scripts
{
    /// <summary>Debian's packages belong to Debian's Python, which need not be the first on PATH.</summary>
    public const string Python = "/usr/bin/python3";

    public static string PathOf(string name) => Path.GetFullPath(Path.Combine(Golden.Root, "..", "Compatibility/Consumers", name));

    public static string RequirePython(string module) =>
        Directory.Exists($"/usr/lib/python3/dist-packages/{module}") ? Python : RealTool.Require($"python3-{module}", $"python3-{module}");

    /// <summary>The folder for <c>PYTHONPATH</c> that has Debian 13's Patroni and etcd3gw.</summary>
    public static string RequireModulesOfDebian13() =>
        Directory.GetParent(RealTool.RequireFromDebian13("usr/lib/python3/dist-packages/patroni/version.py"))!.Parent!.FullName;

    public static string RequireNode() => Directory.Exists(PathOf("node/node_modules"))
        ? RealTool.Require("node", "nodejs")
        : RealTool.Require("the npm package etcd3", "none: run npm ci in tests/Compatibility/Consumers/node");
}
