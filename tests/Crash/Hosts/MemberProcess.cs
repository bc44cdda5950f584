using System.Diagnostics;
using Etcd.TestKit;
using Etcd.TestKit.Processes;

namespace Crash.Hosts;

/// <summary>One member as a process on a host of its own, which can be killed, frozen and started again on its data.</summary>
internal sealed class MemberProcess(int host, TestNetwork network, string dataDirectory, SmallDisk? disk, HostClock? clock) : IDisposable
{
    public const int ClientPort = 2379, PeerPort = 2380, FailPointPort = 22381;

    /// <summary>In a flag, stands for each member's <see cref="DataDirectory"/>.</summary>
    public const string DataDirectoryMark = "{data-dir}";

    private static readonly TimeSpan s_stopLimit = TimeSpan.FromSeconds(30);

    private ServerProcess? _process;
    private string _earlierLogs = "";

    public int Host => host;

    public string Name => $"m{host}";

    /// <summary>The file system that its data is on, if it has one of its own.</summary>
    public SmallDisk? Disk => disk;

    /// <summary>Its disk, on a host of the kind <see cref="HostKind.VolatileDisk"/>.</summary>
    public VolatileDisk? VolatileDisk { get; init; }

    /// <summary>Its clock, if it has one of its own.</summary>
    public HostClock? Clock => clock;

    public string DataDirectory => dataDirectory;

    public string Address => network.Address(host);

    public string Endpoint => $"{network.Address(host)}:{ClientPort}";

    public string Scheme { get; set; } = "http";

    public string PeerUrl => $"{Scheme}://{network.Address(host)}:{PeerPort}";

    public Uri FailPoints => new($"http://{network.Address(host)}:{FailPointPort}/");

    public bool IsRunning => _process is { HasExited: false };

    /// <summary>Exit code of the last run; null while it runs.</summary>
    public int? ExitCode { get; private set; }

    public string Log => _earlierLogs + _process?.Log;

    /// <param name="program">Which server.</param>
    /// <param name="initialCluster">As in <c>--initial-cluster</c>.</param>
    /// <param name="environment">Variables besides the machine's.</param>
    /// <param name="flags">Further flags.</param>
    public void Start(string program, string initialCluster, IReadOnlyDictionary<string, string> environment, params string[] flags)
    {
        string clients = $"{Scheme}://{Endpoint}";
        ProcessStartInfo start = OurProgram.StartInfo("/usr/bin/env", [
            "ip", "netns", "exec", network.Namespace(host),
            .. OurProgram.IsServer(program) ? SystemCallFilter.OfUnit : [], program,
            "--name", Name, "--data-dir", dataDirectory, "--listen-client-urls", clients, "--advertise-client-urls", clients,
            "--listen-peer-urls", PeerUrl, "--initial-advertise-peer-urls", PeerUrl, "--initial-cluster", initialCluster,
            "--logger", "zap", "--log-level", "warn",
            .. flags.Select(flag => flag.Replace(DataDirectoryMark, dataDirectory, StringComparison.Ordinal))]);
        foreach ((string name, string value) in environment.Concat(clock?.Environment ?? new Dictionary<string, string>()))
            start.Environment[name] = value;
        ExitCode = null;
        _earlierLogs = Log;
        _process = new ServerProcess(start, VolatileDisk is null ? null : VolatileDisk.Syncs.Start);
    }

    /// <summary>SIGKILL; nothing of it runs when this returns.</summary>
    public void Kill()
    {
        if (IsRunning)
            _process!.Kill();
        WaitForEnd(s_stopLimit);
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
    public void BeginStop() => _process?.BeginStop();

    /// <summary>SIGTERM, and waits.</summary>
    public void StopInOrder()
    {
        BeginStop();
        if (!WaitForEnd(s_stopLimit))
            throw new InvalidOperationException($"{Name} does not stop\n{Log}");
    }

    /// <summary>SIGSTOP: it holds its connections and says nothing.</summary>
    public void Freeze() => _process?.Freeze();

    public void Thaw() => _process?.Thaw();

    /// <returns>False if it still runs after that time.</returns>
    public bool WaitForEnd(TimeSpan limit)
    {
        if (_process is null)
            return true;
        if (!_process.WaitForExit(limit))
            return false;
        ExitCode = _process.ExitCode;
        HostClock.Forget(_process.Id);
        _process.Dispose();
        (_earlierLogs, _process) = (Log, null);
        return true;
    }

    public void Dispose()
    {
        if (IsRunning)
            Thaw();
        Kill();
        disk?.Dispose();
        VolatileDisk?.Dispose();
    }
}
