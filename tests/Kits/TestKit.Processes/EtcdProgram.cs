namespace Etcd.TestKit.Processes;

/// <summary>The two servers that the tests start.</summary>
public static class EtcdProgram
{
    /// <summary>Set to the path of another server, it takes the place of ours: tests that fail against Debian's etcd are wrong.</summary>
    private const string Override = "ETCD_UNDER_TEST";

    /// <summary>Our server.</summary>
    public static string Ours => IsOverridden ? Environment.GetEnvironmentVariable(Override)! : OurProgram.Native("etcd");

    /// <summary>Debian's etcd; skips the test where it is not installed.</summary>
    public static string Debian() => RealTool.Require("etcd", "etcd-server");

    /// <summary>The tests run against another server, so what only ours promises is not tested.</summary>
    public static bool IsOverridden => Environment.GetEnvironmentVariable(Override) is { Length: > 0 };
}
