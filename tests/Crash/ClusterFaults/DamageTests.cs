using System.Diagnostics;
using ClusterFaults.Faults;
using ClusterFaults.History;
using ClusterFaults.Hosts;
using Etcd.Client;
using Etcd.Foundation.Files;
using Etcd.TestKit;

namespace ClusterFaults;

/// <summary>The database of one member after the other is damaged, while clients write and read through all of them.</summary>
public sealed class DamageTests(ITestOutputHelper output)
{
    private const int Members = 3, Clients = 4, Progress = 60, PageBytes = 4096, DamagesPerHistory = 40;
    private const string Repaired = "repaired the database";

    private readonly Random _random = new(RunLength.Seed);

    private enum Kind
    {
        FlippedBits,
        ZeroedPages,
        LostPages,
        LostFile,
    }

    [Fact]
    public async Task Damage_UnderLoad_IsRepaired_AndNothingIsLost()
    {
        // Without authentication: these members have no certificates, and would get no database from each other.
        using TestCluster cluster = await TestCluster.StartAsync(
            Members, Programs.Ours, "--snapshot-count", "50", "--scrub-interval", "50ms");
        await WriteBallastAsync(cluster);
        long started = Stopwatch.GetTimestamp();
        int damages = 0;
        do
        {
            await using Load load = await Load.StartAsync(cluster, Clients);
            for (int left = RunLength.Soak > TimeSpan.Zero ? DamagesPerHistory : Enum.GetValues<Kind>().Length; left > 0; left--)
            {
                await load.ProgressAsync(Progress);
                await DamageAndWaitAsync(cluster, cluster.Members[_random.Next(Members)],
                    (Kind)(damages++ % Enum.GetValues<Kind>().Length));
            }
            await JudgeAsync(cluster, load, damages);
        }
        while (Stopwatch.GetElapsedTime(started) < RunLength.Soak);
    }

    /// <summary>What Go's etcd writes on our directory is not taken for damage, and a Go member confirms a database.</summary>
    [Fact]
    public async Task GoMember_InBetweenAndBeside_DisturbsNothing()
    {
        string go = RealTool.RequireEtcd35("etcd");
        using TestCluster cluster = await TestCluster.StartAsync(Members, go, "--snapshot-count", "50");
        await using Load load = await Load.StartAsync(cluster, Clients);
        foreach ((int member, string program) in new[] { (0, Programs.Ours), (1, Programs.Ours), (0, go), (0, Programs.Ours) })
        {
            cluster.Replace(cluster.Members[member], program);
            await cluster.WaitUntilHealthyAsync();
            await load.ProgressAsync(Progress);
        }
        MemberProcess hit = cluster.Members[0];
        Assert.DoesNotContain("damage", hit.Log, StringComparison.Ordinal);

        hit.Kill();
        Spoil(hit, Kind.ZeroedPages);
        cluster.Replace(hit, Programs.Ours);
        await cluster.WaitUntilHealthyAsync();
        Assert.Contains(Repaired, hit.Log, StringComparison.Ordinal);
        await JudgeAsync(cluster, load, damages: 1);
    }

    /// <summary>Puts keys that never change into every database. Without them, a commit that is under way when its member is frozen can
    /// replace all pages of the tiny database, and leave no damage to repair.</summary>
    private static async Task WriteBallastAsync(TestCluster cluster)
    {
        const int Keys = 16;
        using EtcdClient client = cluster.Connect(cluster.Members[0], TimeSpan.FromMinutes(1));
        for (int i = 0; i < Keys; i++)
            await client.Kv.PutAsync($"ballast/{i}", new string('b', PageBytes), CancellationToken.None);
        // A defragmentation returns once all that the member has applied is in its file.
        await cluster.HashesAsync();
        foreach (MemberProcess member in cluster.Members)
            await client.Maintenance.DefragmentAsync(member.Endpoint, CancellationToken.None);
    }

    // On a slow machine the others may have no leader for so long that the member corrects the bits itself.
    private static int Repairs(MemberProcess member) => member.Log.AsSpan().Count(Repaired) + member.Log.AsSpan().Count("and corrected it");

    private async Task DamageAndWaitAsync(TestCluster cluster, MemberProcess member, Kind kind)
    {
        int before = Repairs(member);
        // Frozen, so that no commit replaces the pages between reading and writing them here.
        if (kind == Kind.LostFile)
            member.Kill();
        else
            member.Freeze();
        Spoil(member, kind);
        await Wait.UntilAsync(
            () =>
            {
                cluster.Repair();
                return Repairs(member) != before;
            },
            $"{kind} on {member.Name} was not repaired", () => cluster.Logs);
        await cluster.WaitUntilHealthyAsync(startsAgain: true);
    }

    /// <summary>Every page, so that those in use are among them.</summary>
    private void Spoil(MemberProcess member, Kind kind)
    {
        string path = Path.Combine(member.DataDirectory, "member", "snap", "db");
        if (kind == Kind.LostFile)
        {
            File.Delete(path);
            return;
        }
        // Not a FileStream, which would ask for the member's lock.
        using IFile file = RealFileSystem.Instance.OpenFile(path, FileOpenMode.ReadWrite);
        byte[] page = new byte[PageBytes], earlier = new byte[PageBytes];
        for (long offset = 2 * PageBytes; file.Read(offset, page) == PageBytes; offset += PageBytes)
        {
            if (!page.AsSpan().ContainsAnyExcept((byte)0))
                continue;
            if (kind == Kind.FlippedBits)
                page[_random.Next(PageBytes)] ^= (byte)(1 << _random.Next(8));
            else if (kind == Kind.ZeroedPages)
                page.AsSpan().Clear();
            else
                page.AsSpan(0, sizeof(ulong)).CopyTo(earlier); // A sound page with the right number, as a lost write leaves it.
            file.Write(offset, kind == Kind.LostPages ? earlier : page);
            (page, earlier) = (earlier, page);
        }
    }

    private async Task JudgeAsync(TestCluster cluster, Load load, int damages)
    {
        await load.ProgressAsync(Progress);
        IReadOnlyList<string> problems = await load.FinishAsync();
        output.WriteLine($"{damages} damages: {load.Answered} answered, {load.Unanswered} not, {problems.Count} contradictions");
        Assert.True(problems.Count == 0, string.Join('\n', problems.Take(20)) + "\n" + cluster.Logs);
        Assert.Single((await cluster.HashesAsync()).Distinct());
    }
}
