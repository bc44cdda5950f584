using Etcd.Foundation.Logging;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Rpc;
using Etcd.Server.Boot;
using Etcd.Store.Apply;
using Etcd.Store.Auth;
using Etcd.Store.Backend;
using Etcd.Store.Mvcc;
using Etcd.TestKit.Cluster;
using Etcd.TestKit.Disks;
using Etcd.Wal;
using Google.Protobuf;

namespace Etcd.Server.Tests.Crashes;

/// <summary>A whole member on a disk whose power fails at any change: while it boots, writes its log, commits, takes snapshots or
/// purges. What survives is booted again, cut again, and audited in the end.</summary>
public sealed class PowerCutTests
{
    private const int Writers = 4;
    private const int Cuts = 3;

    // Compat: noise in the log is damage and refused, as in etcd; a torn record is one of which some sectors are missing.
    private const UnsyncedFates Fates = UnsyncedFates.Dropped | UnsyncedFates.Kept;

    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(30);

    public static TheoryData<int> Seeds => [.. Enumerable.Range(1, 50)];

    [Theory, SystemTest]
    [MemberData(nameof(Seeds))]
    public async Task PowerCuts_LoseNoAcknowledgedWrite_AndGiveNoRevisionTwice(int seed)
    {
        var random = new Random(seed);
        var history = new AcknowledgedWrites(Writers);
        var disk = new CrashDisk(seed);
        for (int cut = 0; cut < Cuts; cut++)
        {
            long fatal = random.Next(1, 250);
            disk.Fault = operation => operation.Ordinal == fatal ? DiskFault.PowerCut : DiskFault.None;
            await RunUntilTheCutAsync(disk, history).WaitAsync(s_patience, TestContext.Current.CancellationToken);
            disk = disk.AfterPowerCut(random.Next(), Fates);
        }
        KeyValueHash hash = await AuditAsync(disk, history);
        Assert.Equal(hash, await AuditAsync(disk, history)); // After a stop in order,
        Assert.Equal(hash, await AuditAsync(disk.AfterPowerCut(random.Next(), Fates), history)); // and after one more cut.
    }

    private static async Task RunUntilTheCutAsync(CrashDisk disk, AcknowledgedWrites history)
    {
        Member? member = null;
        try
        {
            member = await StartAsync(disk);
            await Task.WhenAny(member.Ready, member.Stopped);
            await Task.WhenAll(Enumerable.Range(0, Writers).Select(writer => history.WriteAsync(member, writer)));
        }
        catch (Exception died) when (disk.IsOff && died is IOException or WalFailedException or BootException)
        {
            // The power failed while it booted.
        }
        Assert.True(disk.IsOff, "the member stopped before the power did");
        try
        {
            // The last refusal may have brought us here on the very thread that is to be stopped.
            if (member is not null)
                await member.DisposeAsync();
        }
        catch (Exception died) when (died is IOException or WalFailedException)
        {
            // It cannot close its files properly any more.
        }
    }

    private static async Task<KeyValueHash> AuditAsync(CrashDisk disk, AcknowledgedWrites history)
    {
        disk.Fault = null;
        await using Member member = await StartAsync(disk);
        await member.Ready.WaitAsync(s_patience, TestContext.Current.CancellationToken);
        await member.ReadBarrierAsync(CancellationToken.None);
        history.Audit(member.Kv);
        Assert.Null(member.Kv.HashKv(0, out KeyValueHash hash));
        return hash;
    }

    private static Task<Member> StartAsync(CrashDisk disk)
    {
        var options = new MemberOptions
        {
            Name = "m",
            DataDirectory = "/data",
            PeerUrls = [TestCluster.PeerUrl("m")],
            ClientUrls = ["http://m:2379"],
            InitialCluster = TestCluster.InitialCluster("m"),
            HeartbeatInterval = TimeSpan.FromMilliseconds(10),
            ElectionTimeout = TimeSpan.FromMilliseconds(100),
            WalSegmentBytes = 16 * 1024, // So that cuts of segments and snapshots are among the moments.
            SnapshotCount = 40,
            SnapshotCatchUpEntries = 10,
            Backend = new BackendOptions { BatchInterval = TimeSpan.FromMilliseconds(2), QuotaBackendBytes = 8 << 20 },
        };
        return Member.StartAsync(disk, options, new MemoryNetwork().NewLinks(), new Unobserved(), TimeProvider.System, Logger.None, CancellationToken.None);
    }

    /// <summary>What clients were told, and what they know besides: each writes its own key, one value after the other.</summary>
    private sealed class AcknowledgedWrites(int writers)
    {
        private readonly Lock _lock = new();
        private readonly Dictionary<long, (int Writer, int Value)> _byRevision = [];
        private readonly int[] _proposed = new int[writers];
        private readonly int[] _acknowledged = new int[writers];

        /// <summary>Writes until the member refuses.</summary>
        public async Task WriteAsync(Member member, int writer)
        {
            while (true)
            {
                int value = ++_proposed[writer];
                var put = new PutRequest { Key = Key(writer), Value = ByteString.CopyFromUtf8($"{value}") };
                ApplyResult result;
                try
                {
                    result = await member.ProposeAsync(RequestKind.Put, put.ToByteArray(), Identity.None, CancellationToken.None);
                }
                catch (EtcdException)
                {
                    return;
                }
                if (result.Error is not null)
                    return;
                lock (_lock)
                    Assert.True(_byRevision.TryAdd(result.Revision, (writer, value)), $"revision {result.Revision} was given twice");
                _acknowledged[writer] = value;
            }
        }

        public void Audit(ReadOnlyKv store)
        {
            for (int writer = 0; writer < _proposed.Length; writer++)
                Assert.InRange(Read(store, writer, revision: 0), _acknowledged[writer], _proposed[writer]);
            foreach ((long revision, (int writer, int value)) in _byRevision)
                Assert.Equal(value, Read(store, writer, revision));
        }

        private static int Read(ReadOnlyKv store, int writer, long revision)
        {
            var request = new RangeRequest { Key = Key(writer), Revision = revision };
            Assert.Null(store.Range(request.ToByteArray(), out RangeReply? reply));
            using (reply)
            {
                var body = new System.Buffers.ArrayBufferWriter<byte>();
                while (reply!.WriteNext(body, int.MaxValue))
                {
                }
                RangeResponse response = RangeResponse.Parser.ParseFrom(body.WrittenSpan);
                return response.Kvs.Count == 0 ? 0 : int.Parse(response.Kvs[0].Value.ToStringUtf8(), System.Globalization.CultureInfo.InvariantCulture);
            }
        }

        private static ByteString Key(int writer) => ByteString.CopyFromUtf8($"key{writer}");
    }
}
