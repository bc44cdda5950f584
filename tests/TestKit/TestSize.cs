namespace Etcd.TestKit;

/// <summary>For tests that do more of the same under <c>./dev test --long</c>.</summary>
public static class TestSize
{
    /// <summary>tests/run.sh sets the variable.</summary>
    public static bool IsLong { get; } = Environment.GetEnvironmentVariable("ETCD_TEST_SIZE") == "long";
}
