using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using Etcd.Client;
using Etcd.TestKit.Disks;

namespace Etcd.Benchmarks.Load.Sickness;

/// <summary>Three members with mutual TLS whose disks, links and processes can be made slow.</summary>
internal sealed class SickCluster : IDisposable
{
    public const int Size = 3;

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("etcd-sick-");
    private readonly HttpClient _monitoring = ClientTls.NewHttpClient();
    private readonly List<Process> _processes = [];
    private readonly PosixSignalRegistration[] _signals;
    private int _disposals;

    /// <param name="logs">The folder for the members' output.</param>
    /// <param name="server">The program and its flags, including those for TLS.</param>
    public SickCluster(string logs, string[] server)
    {
        Relay = new PeerRelay(FindOwner);
        TcpListener[] ports = [.. Enumerable.Range(0, 2 * Size).Select(static _ => new TcpListener(IPAddress.Loopback, 0))];
        Array.ForEach(ports, static port => port.Start());
        Endpoints = [.. ports[..Size].Select(static port => $"{port.LocalEndpoint}")];
        EndPoint[] peerPorts = [.. ports[Size..].Select(static port => port.LocalEndpoint)];
        string[] peerUrls = [.. peerPorts.Select((port, member) => $"https://{Relay.Listen(member, port)}")];
        Array.ForEach(ports, static port => port.Dispose());
        Directory.CreateDirectory(logs);
        for (int i = 0; i < Size; i++)
        {
            _processes.Add(Disks[i].Start(new ProcessStartInfo("/bin/sh",
            [
                "-c", "exec \"$@\" >\"$0\" 2>&1", Path.Combine(logs, $"m{i}.log"), .. server,
                "--name", $"m{i}", "--data-dir", Path.Combine(_folder.FullName, $"m{i}"),
                "--listen-client-urls", $"https://{Endpoints[i]}", "--advertise-client-urls", $"https://{Endpoints[i]}",
                "--listen-peer-urls", $"https://{peerPorts[i]}", "--initial-advertise-peer-urls", peerUrls[i],
                "--initial-cluster", string.Join(',', peerUrls.Select(static (url, member) => $"m{member}={url}")),
            ])));
        }
        PosixSignal[] interruptions = [PosixSignal.SIGINT, PosixSignal.SIGTERM];
        _signals = [.. interruptions.Select(signal => PosixSignalRegistration.Create(signal, _ => Dispose()))];
    }

    /// <summary><c>address:port</c> for clients.</summary>
    public string[] Endpoints { get; }

    public SyncDelayer[] Disks { get; } = [new(), new(), new()];

    public PeerRelay Relay { get; }

    public async Task WaitForHealthAsync()
    {
        long started = Stopwatch.GetTimestamp();
        for (int healthy = 0; healthy < Size;)
        {
            try
            {
                await _monitoring.GetStringAsync(new Uri($"https://{Endpoints[healthy]}/health"));
                healthy++;
            }
            catch (HttpRequestException) when (!_processes[healthy].HasExited && Stopwatch.GetElapsedTime(started).TotalMinutes < 1)
            {
                await Task.Delay(50);
            }
        }
    }

    /// <summary>The raft term of the member that is furthest. Each election and each hand-over raises it.</summary>
    public async Task<ulong> TermAsync()
    {
        using EtcdClient client = ClientTls.NewClient(Endpoints);
        return (await Task.WhenAll(Endpoints.Select(endpoint => client.Maintenance.StatusAsync(endpoint)))).Max(static one => one.RaftTerm);
    }

    public void Freeze(int member) => Signals.Send(_processes[member].Id, Signals.Stop);

    public void Thaw(int member) => Signals.Send(_processes[member].Id, Signals.Continue);

    public void Heal()
    {
        Array.ForEach(Disks, static disk => disk.Heal());
        Relay.DelayMs = static _ => 0;
    }

    public void Dispose()
    {
        if (Interlocked.Increment(ref _disposals) > 1)
            return;
        _processes.ForEach(static process => process.Kill());
        _processes.ForEach(static process => process.WaitForExit());
        Array.ForEach(_signals, static signal => signal.Dispose());
        Relay.Dispose();
        _monitoring.Dispose();
        _folder.Delete(recursive: true);
    }

    private int FindOwner(string socket) => _processes.FindIndex(
        process => new DirectoryInfo($"/proc/{process.Id}/fd").EnumerateFileSystemInfos().Any(file => file.LinkTarget == socket));
}
