namespace Etcd.TestKit.Tiers;

/// <summary>The tier that <c>./dev test</c> is running (docs/internals/tests.md). Other runners name none.</summary>
public static class Tier
{
    private static readonly string? s_name = Environment.GetEnvironmentVariable("ETCD_TEST_TIER");

    /// <summary>Some tests do more of the same in the long tier.</summary>
    public static bool IsLong => s_name == "long";

    internal static bool IsLocal => s_name == "local";

    /// <summary>Fails a test of the local tier, also on a machine that has what it needs.</summary>
    public static void RequireSystem(string need) => Assert.False(IsLocal, $"mark this test [SystemTest], because it needs {need}");
}
