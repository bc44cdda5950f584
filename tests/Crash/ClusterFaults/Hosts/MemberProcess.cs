using System.Diagnostics;
using Etcd.TestKit;
using Etcd.TestKit.Processes;

namespace ClusterFaults.Hosts;

/// <summary>One member as a process on a host of its own, which can be killed, frozen and started again on its data.</summary>
internal sealed class MemberProcess(int host, TestNetwork network, string program, string dataDirectory, SmallDisk? disk, HostClock? clock)
    : EtcdProcess(program, dataDirectory, $"m{host}", network.Address(host), clientPort: 2379, peerPort: 2380)
{
    public const int FailPointPort = 22381;

    /// <summary>In a flag, stands for each member's <see cref="EtcdProcess.DataDirectory"/>.</summary>
    public const string DataDirectoryMark = "{data-dir}";

    private static readonly TimeSpan s_stopLimit = TimeSpan.FromSeconds(30);

    private IEnumerable<KeyValuePair<string, string>> _environment = [];

    public int Host { get; } = host;

    /// <summary>The file system that its data is on, if it has one of its own.</summary>
    public SmallDisk? Disk => disk;

    /// <summary>Its disk, on a host of the kind <see cref="HostKind.VolatileDisk"/>.</summary>
    public VolatileDisk? VolatileDisk { get; init; }

    /// <summary>Its clock, if it has one of its own.</summary>
    public HostClock? Clock => clock;

    public string PeerUrl => $"{Scheme}://{Address}:{PeerPort}";

    public Uri FailPoints => new($"http://{Address}:{FailPointPort}/");

    /// <param name="initialCluster">As in <c>--initial-cluster</c>.</param>
    /// <param name="environment">Variables besides the machine's.</param>
    /// <param name="flags">Further flags.</param>
    public void Launch(string initialCluster, IReadOnlyDictionary<string, string> environment, string[] flags)
    {
        Flags =
        [
            "--name", Name, "--data-dir", DataDirectory, "--listen-client-urls", ClientUrl, "--advertise-client-urls", ClientUrl,
            "--listen-peer-urls", PeerUrl, "--initial-advertise-peer-urls", PeerUrl, "--initial-cluster", initialCluster,
            "--logger", "zap", "--log-level", "warn",
            .. flags.Select(flag => flag.Replace(DataDirectoryMark, DataDirectory, StringComparison.Ordinal)),
        ];
        _environment = environment.Concat(clock?.Environment ?? new Dictionary<string, string>());
        Launch();
    }

    /// <summary>Freezing is quicker than killing, so all members stop at the same moment.</summary>
    public static void KillTogether(IReadOnlyList<MemberProcess> members)
    {
        foreach (MemberProcess member in members)
            member.Freeze();
        foreach (MemberProcess member in members)
            member.Kill();
    }

    /// <summary>SIGTERM, without waiting.</summary>
    public void BeginStop() => CurrentRun?.BeginStop();

    /// <summary>SIGTERM, and waits.</summary>
    public void StopInOrder()
    {
        BeginStop();
        if (!WaitForEnd(s_stopLimit))
            throw new InvalidOperationException($"{Name} does not stop\n{Log}");
    }

    /// <summary>SIGSTOP: it holds its connections and says nothing.</summary>
    public void Freeze() => CurrentRun?.Freeze();

    public void Thaw() => CurrentRun?.Thaw();

    /// <returns>False if it still runs after that time.</returns>
    public bool WaitForEnd(TimeSpan limit) => CurrentRun?.WaitForExit(limit) ?? true;

    public override void Dispose()
    {
        Kill();
        ForgetClock();
        base.Dispose();
        disk?.Dispose();
        VolatileDisk?.Dispose();
    }

    protected override ServerProcess NewRun()
    {
        ForgetClock();
        ProcessStartInfo start = OurProgram.StartInfo("/usr/bin/env", [
            "ip", "netns", "exec", network.Namespace(Host),
            .. OurProgram.IsServer(Program) ? SystemCallFilter.OfUnit : [], Program, .. Flags]);
        foreach ((string name, string value) in _environment)
            start.Environment[name] = value;
        return new ServerProcess(start, VolatileDisk is null ? null : VolatileDisk.Syncs.Start);
    }

    private void ForgetClock()
    {
        if (CurrentRun is { } ended)
            HostClock.Forget(ended.Id);
    }
}
