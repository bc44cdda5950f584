using Etcd.Foundation.Diagnostics;
using Etcd.TestKit;

namespace Etcd.Foundation.Tests.Diagnostics;

public sealed class CpuLimitTests
{
    private const string Version1 = "5:cpuset:/other\n4:cpu,cpuacct:/pods/one\n0::/";
    private const string ParentCounters = "../cpu.stat=nr_periods 70\nnr_throttled 3";

    [Theory]
    [InlineData("0::/", "", 250L, "cpu.max=25000 100000")]
    [InlineData("0::/system.slice/etcd.service", "system.slice/etcd.service", 2000L, "cpu.max=20000 10000")]
    [InlineData("0::/", "", null, "cpu.max=max 100000")]
    [InlineData("0::/", "", null)]
    [InlineData(Version1, "cpu/pods/one", 50L, "cpu.cfs_quota_us=5000", "cpu.cfs_period_us=100000")]
    [InlineData(Version1, "cpu", 50L, "cpu.cfs_quota_us=5000", "cpu.cfs_period_us=100000")]
    [InlineData(Version1, "cpu", null, "cpu.cfs_quota_us=-1", "cpu.cfs_period_us=100000")]
    [InlineData("0::/a/b", "a/b", 250L, "cpu.max=max 100000", "../cpu.max=25000 100000", ParentCounters)]
    [InlineData("0::/a/b", "a/b", 250L, "cpu.max=50000 100000", "../cpu.max=25000 100000", ParentCounters)]
    [InlineData("0::/a/b", "a/b", 250L, "cpu.max=25000 100000", "../cpu.max=50000 100000")]
    [InlineData(Version1, "cpu/pods/one", 50L, "../cpu.cfs_quota_us=5000", "../cpu.cfs_period_us=100000", ParentCounters)]
    [InlineData("", "", null, "cpu.max=25000 100000")]
    public void Read_EachLayout_FindsTheLowestLimit(string groups, string folder, long? millicores, params string[] files)
    {
        using var root = new TempDirectory();
        File.WriteAllText(Path.Join(Directory.CreateDirectory(root.Combine("proc/self")).FullName, "cgroup"), groups + "\n");
        string group = Directory.CreateDirectory(root.Combine($"sys/fs/cgroup/{folder}")).FullName;
        foreach (string[] file in files.Append("cpu.stat=usage_usec 9\nnr_periods 70\nnr_throttled 3").Select(static one => one.Split('=')))
            File.WriteAllText(Path.Join(group, file[0]), file[1] + "\n");

        Assert.Equal(millicores is { } limit ? new CpuLimit(limit, 70, 3) : null, CpuLimit.Read(root.Path));
    }
}
