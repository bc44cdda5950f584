using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Text;
using ClusterFaults.Faults;
using ClusterFaults.History;
using ClusterFaults.Hosts;
using Etcd.Bolt;
using Etcd.Foundation.Files;
using Etcd.Protocol.Kv;
using Etcd.TestKit;

namespace ClusterFaults;

/// <summary>Three members encrypt, rotate their keys and archive to MinIO while they and it suffer faults. Exported revisions must be what
/// the watchers saw.</summary>
public sealed class ArchiveFaultTests(ITestOutputHelper output)
{
    private const int Members = 3, Clients = 6, ProgressAfterRepair = 60, FaultsPerOutage = 5;

    private static readonly string s_url = RealS3.Url("crash");

    private readonly Random _random = new(RunLength.Seed);
    private readonly SortedDictionary<long, Change> _history = [];
    private readonly List<string> _environment = [];

    private static bool IsLong => RunLength.Soak > TimeSpan.Zero;

    [Fact]
    public async Task Faults_WhileArchiving_EveryRevisionIsRestored()
    {
        SlowLine.Require();
        RealTool.Require("faketime", "faketime");
        await RunAsync(HostKind.OwnDiskAndClock, pki: null);
    }

    [Fact]
    public async Task PowerCuts_WhileArchivingWithTls_EveryRevisionIsRestored()
    {
        using var pki = new TestPki();
        await RunAsync(HostKind.VolatileDisk, pki);
    }

    private async Task RunAsync(HostKind hosts, TestPki? pki)
    {
        using var cluster = TestCluster.Prepare(
            Members, Programs.Ours, hosts, "--snapshot-count", "500", "--max-wals", "1", "--max-snapshots", "1",
            "--bcrypt-cost", "4", "--archive-url", s_url, "--archive-base-interval", "1m", "--archive-proof-interval", "45s");
        await using RealS3 minio = await RealS3.StartMinioAsync(IPAddress.Parse(cluster.Network.Address(TestNetwork.Clients)));
        cluster.Encrypt();
        if (pki is not null)
            cluster.UseTls(pki);
        await cluster.StartAllAsync(minio.Environment);
        _environment.AddRange(minio.Environment.Select(static each => $"{each.Key}={each.Value}"));
        _environment.Add($"ETCD_ENCRYPTION_KEY={cluster.EncryptionKey}");
        using var folder = new TempDirectory();
        string file = folder.Combine("export.db");
        await cluster.EnableAuthenticationAsync();
        await WaitForRevisionAsync(1, file, cluster);

        await StrikeAsync(cluster, minio);

        long last = _history.Keys.Last();
        await WaitForRevisionAsync(last, file, cluster);
        output.WriteLine(Etcdutl("archive", "list", s_url).Succeeded().Output);
        Etcdutl("archive", "verify", s_url).Succeeded();
        for (int exports = IsLong ? 100 : 2; exports > 0; exports--)
        {
            long revision = _random.NextInt64(2, last + 1);
            Export(revision, file).Succeeded();
            string plain = folder.Combine($"plain-{exports}.db");
            Etcdutl("decrypt", file, plain).Succeeded();
            Assert.Equal(RecordedAt(revision), KeysIn(plain));
            File.Delete(plain);
        }
        Assert.All(cluster.Members, static member => Assert.DoesNotContain("failed its proof", member.Log, StringComparison.Ordinal));
    }

    private ToolResult Etcdutl(params string[] arguments) =>
        RealTool.Run("/usr/bin/env", [.. _environment, OurProgram.Native("etcdutl"), .. arguments]);

    private ToolResult Export(long revision, string file) =>
        Etcdutl("archive", "export", s_url, file, "--rev", revision.ToString(CultureInfo.InvariantCulture));

    private Task WaitForRevisionAsync(long revision, string file, TestCluster cluster) => Wait.UntilAsync(
        () => Task.FromResult(Export(revision, file) is { ExitCode: not 0 } failed ? $"{failed}" : null), () => cluster.Logs);

    /// <summary>The last change of each key that exists, read from the snapshot's records without the store's code.</summary>
    private static IEnumerable<Change> KeysIn(string snapshot)
    {
        const int TombstoneKeyBytes = 18;
        using BoltDatabase database = BoltDatabase.Open(RealFileSystem.Instance, snapshot, new BoltOptions { ReadOnly = true });
        using BoltReadTransaction transaction = database.BeginRead();
        List<Change> changes = [];
        BoltCursor records = transaction.Bucket("key"u8).Cursor();
        for (bool isThere = records.First(); isThere; isThere = records.Next())
        {
            KeyValue pair = KeyValue.Parser.ParseFrom(records.Value);
            string? value = records.Key.Length == TombstoneKeyBytes ? null : Follower.Begin(Encoding.UTF8.GetString(pair.Value.Span));
            changes.Add(new Change(pair.ModRevision, pair.Key.ToStringUtf8(), value));
        }
        return Existing(changes);
    }

    private static Change[] Existing(IEnumerable<Change> changes) =>
    [
        .. changes.GroupBy(static change => change.Key).Select(static ofKey => ofKey.Last())
            .Where(static change => change.Value is not null).OrderBy(static change => change.Revision),
    ];

    private Change[] RecordedAt(long revision) => Existing(_history.Values.TakeWhile(change => change.Revision <= revision));

    private async Task StrikeAsync(TestCluster cluster, RealS3 minio)
    {
        var faults = new FaultPlan(cluster, _random);
        var elapsed = Stopwatch.StartNew();
        do
        {
            await using Load load = await Load.StartAsync(cluster, Clients);
            for (int left = IsLong ? 3 * faults.Kinds : 2; left > 0; left--)
            {
                await load.ProgressAsync(ProgressAfterRepair);
                bool isOutage = faults.Struck % FaultsPerOutage == 1;
                if (isOutage)
                    await minio.KillAsync();
                await faults.StrikeAsync();
                cluster.Repair();
                if (isOutage)
                    await minio.StartAgainAsync();
            }
            await cluster.WaitUntilHealthyAsync(startsAgain: true);
            // No fault here damages a file, and a repair would hide a wrong report.
            Assert.All(cluster.Members, static member => Assert.DoesNotMatch("damaged|not a torn tail", member.Log));
            Assert.Empty(await load.FinishAsync());
            foreach ((long revision, Change change) in load.Changes)
                _history[revision] = change;
            output.WriteLine($"{elapsed.Elapsed.TotalMinutes:0.0} min, {faults.Struck} faults, {_history.Count} revisions");
        }
        while (elapsed.Elapsed < RunLength.Soak);
        output.WriteLine(faults.Figures);
    }
}
