using Etcd.TestKit;

namespace ClusterFaults.Hosts;

/// <summary>The servers that the tests run.</summary>
internal static class Programs
{
    /// <summary>Set to the path of another server, it takes the place of ours: a checker that complains about Debian's etcd is wrong.</summary>
    private const string Override = "ETCD_UNDER_TEST";

    public static string Ours => Environment.GetEnvironmentVariable(Override) is { Length: > 0 } other ? other : OurProgram.Native("etcd");
}
