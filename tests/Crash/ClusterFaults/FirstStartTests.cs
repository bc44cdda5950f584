using System.Diagnostics;
using ClusterFaults.Faults;
using ClusterFaults.Hosts;
using Etcd.Client;
using Etcd.TestKit;

namespace ClusterFaults;

/// <summary>Three members found a cluster while clients already write large values as fast as they can.</summary>
public sealed class FirstStartTests(ITestOutputHelper output)
{
    private const int Members = 3, WritersPerMember = 16, WritesAfterTheLastStart = 2000;

    private static readonly string s_value = new('v', 15_000);

    /// <summary>Writes that the third founder misses. The largest number fills more than a segment of the log.</summary>
    private static readonly int[] s_headStarts = [0, 1, 500, 5000];

    /// <summary>With the defaults a late founder gets entries, and with the others a snapshot.</summary>
    private static readonly string[][] s_flags = [[], ["--snapshot-count=100", "--snapshot-catchup-entries=10"]];

    private int _written;

    [Fact(Explicit = true)]
    public async Task Founders_UnderHeavyWrites_AllStayAndAgree()
    {
        var elapsed = Stopwatch.StartNew();
        do
        {
            foreach (string[] flags in s_flags)
            {
                foreach (int headStart in s_headStarts)
                    await FoundAsync(headStart, flags);
            }
        }
        while (elapsed.Elapsed < RunLength.Soak);
    }

    private async Task FoundAsync(int headStart, string[] flags)
    {
        using var cluster = TestCluster.Prepare(Members, Programs.Ours, HostKind.Plain, ["--log-level=info", .. flags]);
        output.WriteLine($"the third founder starts after {headStart} writes {string.Join(' ', flags)}");
        try
        {
            await StartUnderWritesAsync(cluster, headStart);
            await cluster.WaitUntilHealthyAsync();
            Assert.Single((await cluster.HashesAsync()).Distinct());
            // A member that has wrongly marked its log as lost shows that at its next start.
            cluster.Members[^1].Kill();
            cluster.Start(cluster.Members[^1]);
            await cluster.WaitUntilHealthyAsync();
        }
        catch
        {
            foreach (MemberProcess member in cluster.Members)
                output.WriteLine(member.IsRunning ? $"{member.Name} runs" : $"{member.Name}: exit code {member.LastRun.ExitCode}");
            output.WriteLine($"The whole logs are in {cluster.KeepLogs()}");
            throw;
        }
    }

    private async Task StartUnderWritesAsync(TestCluster cluster, int headStart)
    {
        using var stopping = new CancellationTokenSource();
        Task writing = Task.WhenAll(cluster.Members.Select(member => WriteAsync(cluster, member, stopping.Token)));
        try
        {
            cluster.Start(cluster.Members[0]);
            cluster.Start(cluster.Members[1]);
            await WaitForWritesAsync(headStart);
            cluster.Start(cluster.Members[2]);
            await WaitForWritesAsync(WritesAfterTheLastStart);
        }
        finally
        {
            await stopping.CancelAsync();
            await writing;
        }
    }

    private async Task WaitForWritesAsync(int more)
    {
        int goal = Volatile.Read(ref _written) + more;
        await Wait.UntilAsync(() => Volatile.Read(ref _written) >= goal, "the cluster takes no writes");
    }

    private async Task WriteAsync(TestCluster cluster, MemberProcess member, CancellationToken stopping)
    {
        using EtcdClient client = cluster.Connect(member, TimeSpan.FromSeconds(5));
        await Task.WhenAll(Enumerable.Range(0, WritersPerMember).Select(async writer =>
        {
            for (int number = 0; !stopping.IsCancellationRequested; number++)
            {
                try
                {
                    await client.Kv.PutAsync($"{member.Name}/{writer}/{number}", s_value, stopping);
                    Interlocked.Increment(ref _written);
                }
                catch (Exception failure) when (failure is EtcdClientException or OperationCanceledException)
                {
                    await Task.Delay(50, CancellationToken.None);
                }
            }
        }));
    }
}
