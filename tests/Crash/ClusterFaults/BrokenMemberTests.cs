using ClusterFaults.Faults;
using ClusterFaults.Hosts;
using Etcd.Client;
using Etcd.TestKit;

namespace ClusterFaults;

/// <summary>A member that cannot go on exits, whatever hangs in it, and its exit code makes a supervisor start it again.</summary>
public sealed class BrokenMemberTests
{
    private const string Forever = "sleep(600000)";

    private static readonly TimeSpan s_requestTimeout = TimeSpan.FromSeconds(5);

    /// <summary>Entries that fail to be applied, alone and while another part of the member does not answer.</summary>
    [Theory(Explicit = true)]
    [InlineData("")]
    [InlineData("beforeCommit")]
    [InlineData("walBeforeSync")]
    [InlineData("raftBeforeAdvance")]
    public async Task EntryCannotBeApplied_WhateverHangs_ProcessIsGone(string hanging)
    {
        using TestCluster cluster = await TestCluster.StartAsync(1, OurProgram.WithFailPoints, "--backend-batch-interval=10ms");
        using var control = new FailPointControl();
        MemberProcess member = cluster.Members[0];
        // A commit waits for the end of an entry, so it must hang before the entry begins.
        if (hanging == "beforeCommit")
        {
            Assert.True(await control.SetAsync(member, hanging, Forever));
            using EtcdClient client = cluster.Connect(member, s_requestTimeout);
            await client.Kv.PutAsync("a", "b", CancellationToken.None);
            await Task.Delay(500);
        }
        Assert.True(await control.SetAsync(member, "beforeApplyOneEntryNormal", "sleep(2000)")); // Time for the other part to hang.
        Assert.True(await control.SetAsync(member, "applyEntryError", "return(\"damaged page\")"));
        Task failing = WriteAsync(cluster);
        await Task.Delay(500);
        if (hanging.Length > 0)
            Assert.True(await control.SetAsync(member, hanging, Forever));
        Task next = WriteAsync(cluster); // It leads raft and the log to their fail points.

        AssertGone(member, "damaged page");
        Assert.Equal(hanging.Length > 0, member.Log.Contains("did not stop in time and is ended\",\"step\":\"", StringComparison.Ordinal));
        await Task.WhenAll(failing, next);
    }

    [Fact]
    public async Task NoMemoryLeft_ProcessIsGone()
    {
        // A member cannot refuse writes that arrive through a larger one, and the v2 store is all in memory.
        using TestCluster cluster = await TestCluster.StartAsync(3, Programs.Ours, "--enable-v2");
        MemberProcess member = cluster.Members[0];
        member.StopInOrder();
        cluster.StartWith(member, "DOTNET_GCHeapHardLimit", "6000000"); // In hex; machine code does not understand a 0x before it.
        await cluster.WaitUntilHealthyAsync();
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false }) { Timeout = s_requestTimeout };
        using var large = new FormUrlEncodedContent([new("value", new string('x', 500_000))]);
        for (int i = 0; i < 1000 && member.IsRunning; i++)
            await Record.ExceptionAsync(() => http.PutAsync($"http://{cluster.Members[1].Endpoint}/v2/keys/{i}", large));
        AssertGone(member, "");
    }

    /// <summary>The allocation that fails is so large that most of the heap is free.</summary>
    [Fact]
    public async Task SnapshotLargerThanTheHeap_ProcessSaysSoAndIsGone()
    {
        using TestCluster cluster = await TestCluster.StartAsync(
            3, Programs.Ours, "--enable-v2", "--snapshot-count=50", "--snapshot-catchup-entries=1");
        MemberProcess member = cluster.Members[0];
        member.StopInOrder();
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        using var large = new FormUrlEncodedContent([new("value", new string('x', 500_000))]);
        using var small = new FormUrlEncodedContent([]);
        // The small writes make the leader drop the entries that the member lacks, long before it starts again.
        for (int written = 0, attempt = 0; written < 130; attempt++)
        {
            Assert.True(attempt < 150, cluster.Logs);
            using HttpResponseMessage response =
                await http.PutAsync($"http://{cluster.Members[1].Endpoint}/v2/keys/{attempt}", written < 50 ? small : large);
            written += response.IsSuccessStatusCode ? 1 : 0;
        }

        cluster.StartWith(member, "DOTNET_GCHeapHardLimit", "4000000");

        Assert.True(member.WaitForEnd(Wait.Limit), $"still runs\n{member.Log}");
        Assert.Equal(2, member.LastRun.ExitCode);
        Assert.Contains("the leader's snapshot is too large for this member's memory", member.Log, StringComparison.Ordinal);
    }

    private static async Task WriteAsync(TestCluster cluster)
    {
        using EtcdClient client = cluster.Connect(cluster.Members[0], s_requestTimeout);
        await Assert.ThrowsAnyAsync<EtcdClientException>(() => client.Kv.PutAsync("a", "b", CancellationToken.None));
    }

    private static void AssertGone(MemberProcess member, string reason)
    {
        Assert.True(member.WaitForEnd(Wait.Limit), $"still runs\n{member.Log}");
        Assert.NotEqual(0, member.LastRun.ExitCode);
        Assert.Contains(reason, member.Log, StringComparison.Ordinal);
    }
}
