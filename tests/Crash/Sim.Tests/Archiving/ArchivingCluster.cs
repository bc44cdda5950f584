using Etcd.Archive;
using Etcd.Archive.Reading;
using Etcd.Archive.Recovery;
using Etcd.Encryption;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Rpc;
using Etcd.Server;
using Etcd.Server.Archiving;
using Etcd.Simulation.Archiving;
using Etcd.Simulation.Clients;
using Etcd.Simulation.Cluster;
using Etcd.Simulation.Network;
using Etcd.Simulation.Runs;
using Etcd.Simulation.Scheduling;
using Etcd.Store.Apply;
using Etcd.Store.Auth;
using Google.Protobuf;
using Member = Etcd.Server.Member;

namespace Etcd.Simulation.Tests.Archiving;

/// <summary>Members that archive, on the virtual clock, for tests that say themselves what happens when.</summary>
internal sealed class ArchivingCluster
{
    private static readonly TimeSpan s_putInterval = TimeSpan.FromMilliseconds(100);

    private readonly Scheduler _scheduler;
    private readonly Findings _findings = new();
    private readonly List<ArchivingCluster> _neighbours;
    private readonly List<SimMember> _members = [];
    private readonly Func<int, SimMember> _newMember;
    private int _puts;

    /// <param name="beside">Shares its clock and bucket, but not its network.</param>
    public ArchivingCluster(int members = 3, Func<int, MemberOptions, MemberOptions>? settings = null, ArchivingCluster? beside = null)
    {
        _scheduler = beside?._scheduler ?? new Scheduler(1, new Trace(null));
        _neighbours = beside?._neighbours ?? [];
        _neighbours.Add(this);
        ulong seed = (ulong)_neighbours.Count;
        var service = new SimProcess(_scheduler, "bucket") { Crashed = exception => _findings.Add("bucket", exception.ToString()) };
        Bucket = beside?.Bucket ?? new SimBucket(service, SimRandom.For(seed, "bucket"));
        var network = new VirtualNetwork(_scheduler, SimRandom.For(seed, "network"));
        _newMember = i =>
        {
            MemberOptions options = World.For(i, new MemberOptions
            {
                DataDirectory = "/data",
                InitialCluster = World.InitialCluster(members),
                WalSegmentBytes = 64 << 10,
                SnapshotCount = 5,
                SnapshotCatchUpEntries = 2,
                MaxRequestBytes = 2 << 10,
                Archive = new ArchiveOptions { Store = Bucket.For(i) },
            });
            var member = new SimMember(_scheduler, network, i, settings?.Invoke(i, options) ?? options, _findings, seed);
            member.JumpClock(-member.Skew);
            member.Boot(TimeSpan.FromMilliseconds(i + 1));
            return member;
        };
        _members.AddRange(Enumerable.Range(0, members).Select(_newMember));
        Idle(5);
    }

    public SimBucket Bucket { get; }

    public IReadOnlyList<SimMember> Members => _members;

    /// <summary>What <see cref="Restore"/> opens the archive with.</summary>
    public Keyring Keys { get; set; } = Keyring.None;

    /// <summary>The highest that a put was acknowledged with.</summary>
    public long Revision { get; private set; }

    public int RejectedPuts { get; private set; }

    /// <summary>By the first running member's clock.</summary>
    public DateTimeOffset Now => Members.First(static member => member.Running is not null).Clock!.GetUtcNow();

    public Timeline Timeline => Restored.Timelines(Bucket.Objects)[^1];

    public SimMember Writer => Members.Single(member => member.MemberId == Timeline.Head.WriterId);

    public IEnumerable<ArchiveStatus> Statuses => Members.Select(static member => member.Running?.Archive).OfType<ArchiveStatus>();

    public void Idle(double seconds)
    {
        _scheduler.RunUntil(_scheduler.Now + TimeSpan.FromSeconds(seconds));
        Assert.Empty(_neighbours.SelectMany(static each => each._findings.All));
    }

    /// <summary>Ten new keys a second, each in a revision of its own.</summary>
    public void Write(double seconds, int valueBytes = 10)
    {
        for (int left = (int)(seconds / s_putInterval.TotalSeconds); left > 0; left--)
        {
            var put = new PutRequest { Key = KvCodec.Bytes($"k{++_puts}"), Value = ByteString.CopyFrom(new byte[valueBytes]) };
            if (Members.FirstOrDefault(static member => member.Running is { IsReady: true }) is { Running: { } running } machine)
                machine.Process!.Soon("put", () => _ = PutAsync(running, put.ToByteArray()));
            Idle(s_putInterval.TotalSeconds);
        }
    }

    /// <summary>Runs a call in a member's turn, and the clock until it has ended.</summary>
    public T Call<T>(SimMember machine, Func<Member, Task<T>> call) => _scheduler.Call(machine, call);

    /// <summary>Adds a learner, and lets it catch up.</summary>
    public SimMember Join(double seconds = 6)
    {
        int number = _members.Count;
        Change(_members[0], new MembershipRequest(MembershipAction.AddLearner, 0, [World.PeerUrl(number)]));
        SimMember learner = _newMember(number);
        (learner.Options.JoinExisting, learner.Options.InitialCluster) = (true, World.InitialCluster(number + 1));
        _members.Add(learner);
        Idle(seconds);
        return learner;
    }

    public void Change(SimMember machine, MembershipRequest request) => Call(machine, async member =>
    {
        await member.ChangeMembershipAsync(request, CancellationToken.None);
        return true;
    });

    public void Kill()
    {
        foreach (SimMember member in Members)
            member.CutPower();
    }

    public void Boot()
    {
        foreach (SimMember member in Members)
            member.Boot(TimeSpan.FromMilliseconds(1));
    }

    /// <returns>The revision that was restored, after its keys were counted.</returns>
    public long Restore(RecoveryTarget? target = null)
    {
        Restored restored = Restored.From(Bucket.Objects, target ?? new RecoveryTarget(), Keys);
        Assert.Equal(restored.Revision - 1, restored.Keys.Count);
        return restored.Revision;
    }

    public void AssertWholeAndCurrent()
    {
        Idle(15);
        Assert.Equal(1, Assert.Single(Timeline.Spans).From.Revision);
        Assert.InRange(Restore(), Revision, long.MaxValue);
        Assert.All(Statuses, static status => Assert.Equal((TimeSpan.Zero, 0), (status.Lag, status.Problems.Count)));
    }

    private async Task PutAsync(Member member, byte[] request)
    {
        try
        {
            ApplyResult result = await member.ProposeAsync(RequestKind.Put, request, Identity.None, CancellationToken.None);
            Revision = Math.Max(Revision, result.Revision);
        }
        catch (EtcdException)
        {
            RejectedPuts++;
        }
    }
}
