using System.Text.Json.Nodes;
using Etcd.Client;
using Etcd.Protocol.Rpc;

namespace Etcd.TestKit.Processes;

/// <summary>Members of one cluster as processes of their own, of ours and of Debian's etcd in any mixture.</summary>
public sealed class ProcessCluster : IDisposable
{
    private readonly TempDirectory _folder;
    private readonly bool _ownsFolder;
    private readonly string[] _flags;

    /// <summary>Starts a new cluster of m1, m2, … and waits until all serve.</summary>
    /// <param name="flags">Further flags of every member.</param>
    public ProcessCluster(IReadOnlyList<string> programs, params string[] flags)
        : this([.. programs.Select(static program => new MemberPlan(program, []))], flags)
    {
    }

    /// <param name="plans">The members, each with flags of its own.</param>
    public ProcessCluster(IReadOnlyList<MemberPlan> plans, params string[] flags)
        : this(new TempDirectory(), plans, flags)
    {
        _ownsFolder = true;
        try
        {
            Start();
        }
        catch
        {
            Dispose();
            throw;
        }
    }

    /// <summary>Prepares the members without starting them.</summary>
    /// <param name="folder">Gets a data directory for each member, and stays the caller's.</param>
    public ProcessCluster(TempDirectory folder, IReadOnlyList<MemberPlan> plans, params string[] flags)
    {
        (_folder, _flags) = (folder, flags);
        (string Name, int Port, string[] Flags)[] members =
            [.. plans.Select((plan, i) => (plan.Name ?? $"m{i + 1}", Ports.Next(), (string[])[.. flags, .. plan.Flags]))];
        InitialCluster = string.Join(',', members.Select(one => $"{one.Name}={EtcdProcess.PeerScheme(one.Flags)}://127.0.0.1:{one.Port}"));
        Members.AddRange(members.Select((one, i) => NewMember(plans[i].Program, one.Name, one.Port, InitialCluster, "new", one.Flags)));
    }

    /// <summary>The value of <c>--initial-cluster</c>, in the order of <see cref="Members"/>.</summary>
    public string InitialCluster { get; }

    public List<EtcdProcess> Members { get; } = [];

    public string Endpoints => string.Join(',', Members.Select(static member => member.Endpoint));

    /// <summary>Debian's client, pointed at all members.</summary>
    public Etcdctl Ctl => new(Endpoints);

    /// <summary>Starts all members, and waits until they serve.</summary>
    /// <param name="programs">Replace those of the plans: one for all members, or one for each.</param>
    public void Start(params string[] programs)
    {
        for (int i = 0; i < Members.Count; i++)
            Members[i].Launch(programs.Length > 0 ? programs[i % programs.Length] : null);
        foreach (EtcdProcess member in Members)
            member.WaitUntilServing();
    }

    /// <summary>Prepares a member that was added to the cluster; start it.</summary>
    public EtcdProcess Join(string program, string name, int peerPort, string initialCluster, params string[] flags)
    {
        EtcdProcess member = NewMember(program, name, peerPort, initialCluster, "existing", [.. _flags, .. flags]);
        Members.Add(member);
        return member;
    }

    /// <summary>The member that leads, by its own word.</summary>
    public EtcdProcess Leader()
    {
        JsonNode status = Ctl.Json("endpoint", "status");
        JsonNode leader = status.AsArray().First(static s => (ulong)s!["Status"]!["leader"]! == (ulong)s["Status"]!["header"]!["member_id"]!)!;
        return Members.Single(member => member.Endpoint == (string)leader["Endpoint"]!);
    }

    public static ulong IdOf(EtcdProcess member) => (ulong)member.Ctl.Json("endpoint", "status")[0]!["Status"]!["header"]!["member_id"]!;

    /// <summary>Fails unless all members soon have the same hash at the same revision.</summary>
    public Task AssertOneHashAsync() => Wait.UntilAsync(async () =>
    {
        var hashes = new List<(long Revision, uint Hash)>();
        foreach (EtcdProcess member in Members)
        {
            using var client = new EtcdClient(member.Endpoint);
            HashKVResponse answer = await client.Maintenance.HashKvAsync(member.Endpoint, 0, CancellationToken.None);
            hashes.Add((answer.Header.Revision, answer.Hash));
        }
        return hashes.Distinct().Count() == 1 ? null : $"members differ: {string.Join(", ", hashes)}";
    });

    public void Dispose()
    {
        foreach (EtcdProcess member in Members)
            member.Dispose();
        if (_ownsFolder)
            _folder.Dispose();
    }

    private EtcdProcess NewMember(string program, string name, int peerPort, string initialCluster, string state, string[] flags) => new(
        program, _folder.Combine(name), name,
        [
            "--listen-peer-urls", $"{EtcdProcess.PeerScheme(flags)}://127.0.0.1:{peerPort}",
            "--initial-advertise-peer-urls", $"{EtcdProcess.PeerScheme(flags)}://127.0.0.1:{peerPort}",
            "--initial-cluster", initialCluster,
            "--initial-cluster-state", state,
            .. flags,
        ]);
}

/// <summary>What a member runs and the flags that only it has.</summary>
public sealed record MemberPlan(string Program, string[] Flags, string? Name = null);
