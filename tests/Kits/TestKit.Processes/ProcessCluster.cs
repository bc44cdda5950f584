using System.Text.Json.Nodes;
using Etcd.Client;
using Etcd.Protocol.Rpc;

namespace Etcd.TestKit.Processes;

/// <summary>Members of one cluster as processes of their own, with a folder for their files.</summary>
/// <param name="folder">Stays the caller's. Without one, the cluster has its own.</param>
public abstract class ProcessCluster<TMember>(TempDirectory? folder = null) : IDisposable
    where TMember : EtcdProcess
{
    private readonly bool _ownsFolder = folder is null;

    public TempDirectory Folder { get; } = folder ?? new TempDirectory();

    public List<TMember> Members { get; } = [];

    public string Endpoints => string.Join(',', Members.Select(static member => member.Endpoint));

    /// <summary>The end of each member's log, for a failed test.</summary>
    public string Logs => string.Join('\n', Members.Select(static member => $"--- {member.Name}\n{Tail(member.Log)}"));

    public TMember this[string name] => Members.Single(member => member.Name == name);

    /// <summary>A client of one member, with all rights.</summary>
    public virtual EtcdClient Connect(TMember member, TimeSpan requestTimeout) =>
        new(new EtcdClientOptions { Endpoints = [member.Endpoint], RequestTimeout = requestTimeout });

    /// <summary>The member that leads; null if none says so.</summary>
    public async Task<TMember?> LeaderAsync()
    {
        foreach (TMember member in Members.Where(static member => member.IsRunning))
        {
            try
            {
                using EtcdClient client = Connect(member, TimeSpan.FromSeconds(1));
                StatusResponse status = await client.Maintenance.StatusAsync(client.Endpoints[0], CancellationToken.None);
                if (status.Leader == status.Header.MemberId)
                    return member;
            }
            catch (EtcdClientException)
            {
                // This member is down or frozen.
            }
        }
        return null;
    }

    /// <summary>Writes each member's whole log to <c>NAME.log</c> in that folder, and returns the folder.</summary>
    public string SaveLogs(string target)
    {
        foreach (TMember member in Members)
            File.WriteAllText(Path.Combine(target, $"{member.Name}.log"), member.Log);
        return target;
    }

    public virtual void Dispose()
    {
        foreach (TMember member in Members)
            member.Dispose();
        if (_ownsFolder)
            Folder.Dispose();
    }

    private static string Tail(string log) => log.Length > 6000 ? log[^6000..] : log;
}

/// <summary>A cluster on loopback, of our members and Debian's etcd in any mixture.</summary>
public class ProcessCluster : ProcessCluster<EtcdProcess>
{
    private readonly string[] _flags = [];

    /// <summary>Starts a new cluster of m1, m2, … and waits until all serve.</summary>
    /// <param name="flags">Further flags of every member.</param>
    public ProcessCluster(IReadOnlyList<string> programs, params string[] flags)
        : this([.. programs.Select(static program => new MemberPlan(program, []))], flags)
    {
    }

    /// <param name="plans">The members, each with flags of its own.</param>
    public ProcessCluster(IReadOnlyList<MemberPlan> plans, params string[] flags)
        : this(folder: null, plans, flags)
    {
        try
        {
            Start();
        }
        catch
        {
            base.Dispose();
            throw;
        }
    }

    /// <summary>Prepares the members without starting them.</summary>
    /// <param name="folder">Gets a data directory for each member.</param>
    public ProcessCluster(TempDirectory? folder, IReadOnlyList<MemberPlan> plans, params string[] flags)
        : base(folder)
    {
        _flags = flags;
        (string Name, int Port, string[] Flags)[] members =
            [.. plans.Select((plan, i) => (plan.Name ?? $"m{i + 1}", Ports.Next(), (string[])[.. flags, .. plan.Flags]))];
        InitialCluster = string.Join(',', members.Select(one => $"{one.Name}={EtcdProcess.PeerScheme(one.Flags)}://127.0.0.1:{one.Port}"));
        Members.AddRange(members.Select((one, i) => NewMember(plans[i].Program, one.Name, one.Port, InitialCluster, "new", one.Flags)));
    }

    /// <summary>Prepares members with mutual TLS on 127.0.0.1 and up. They start from the files of <see cref="PkiUp"/>.</summary>
    public ProcessCluster(string program, IEnumerable<string> names)
    {
        (int clientPort, int peerPort) = (Ports.Next(), Ports.Next());
        foreach (string name in names)
        {
            var member = new EtcdProcess(program, P($"{name}/data"), name, $"127.0.0.{Members.Count + 1}", clientPort, peerPort);
            (member.Scheme, member.Flags) = ("https", ["--config-file", P($"{name}/etcd.yaml")]);
            Members.Add(member);
        }
    }

    /// <summary>The value of <c>--initial-cluster</c>, in the order of the members. It is empty if they have config files.</summary>
    public string InitialCluster { get; } = "";

    /// <summary>Debian's client, pointed at all members.</summary>
    public Etcdctl Ctl => new(Endpoints);

    public string P(string path) => Folder.Combine(path);

    /// <summary>Runs <c>etcdctl pki up</c> in the cluster's folder, and returns its output.</summary>
    /// <param name="flags">Further flags.</param>
    public string PkiUp(params string[] flags) => RealTool.Run(OurProgram.Native("etcdctl"), [
        "pki", "up", "--in-place", "--out", Folder.Path, $"--client-port={Members[0].ClientPort}", $"--peer-port={Members[0].PeerPort}",
        "--members", string.Join(',', Members.Select(static member => $"{member.Name}={member.Address}")), .. flags]).Succeeded().Output;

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
            using EtcdClient client = Connect(member, Wait.Limit);
            HashKVResponse answer = await client.Maintenance.HashKvAsync(member.Endpoint, 0, CancellationToken.None);
            hashes.Add((answer.Header.Revision, answer.Hash));
        }
        return hashes.Distinct().Count() == 1 ? null : $"members differ: {string.Join(", ", hashes)}";
    });

    private EtcdProcess NewMember(string program, string name, int peerPort, string initialCluster, string state, string[] flags) => new(
        program, P(name), name,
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
