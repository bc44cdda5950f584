using System.Diagnostics;
using System.Globalization;
using Etcd.TestKit;

namespace ClusterFaults.Hosts;

/// <summary>A host's line to the network led through a program that delays and loses packets, for kernels without netem.</summary>
/// <remarks><code>
/// host ── veth ── bridge of its own ── tap ── vde_switch ── wirefilter ── tap ── the network's bridge
/// </code></remarks>
internal sealed class SlowLine : IDisposable
{
    private readonly string _line;
    private readonly string _network;
    private readonly string _detour;
    private readonly string _near;
    private readonly string _far;
    private readonly TempDirectory _folder = new();
    private readonly List<Process> _programs = [];

    /// <param name="network">Name of the network's bridge.</param>
    /// <param name="line">The network's end of the host's line.</param>
    /// <param name="host">Makes the names of this one's links differ from others'.</param>
    /// <param name="delay">Of each packet, in both directions.</param>
    /// <param name="jitter">The delay is this much more or less.</param>
    public SlowLine(string network, string line, int host, TimeSpan delay, TimeSpan jitter, int lossPercent)
    {
        (_network, _line) = (network, line);
        (_detour, _near, _far) = ($"{network}d{host}", $"{network}a{host}", $"{network}b{host}");
        try
        {
            Build(string.Create(CultureInfo.InvariantCulture, $"{delay.TotalMilliseconds:0}+{jitter.TotalMilliseconds:0}"), lossPercent);
        }
        catch
        {
            Dispose();
            throw;
        }
    }

    /// <summary>The packages whose programs it needs.</summary>
    public static void Require()
    {
        RealTool.Require("vde_switch", "vde-switch");
        RealTool.Require("wirefilter", "vde-wirefilter");
    }

    public void Dispose()
    {
        TestNetwork.TryIp("link", "set", _line, "master", _network);
        foreach (Process program in _programs)
        {
            program.Kill();
            program.WaitForExit();
            program.Dispose();
        }
        foreach (string link in new[] { _near, _far, _detour })
            TestNetwork.TryIp("link", "del", link);
        _folder.Dispose();
    }

    private void Build(string delay, int lossPercent)
    {
        string socket = _folder.Combine("switch");
        TestNetwork.Ip("tuntap", "add", _near, "mode", "tap");
        TestNetwork.Ip("tuntap", "add", _far, "mode", "tap");
        TestNetwork.Ip("link", "add", _detour, "type", "bridge");
        TestNetwork.Ip("link", "set", _detour, "up");
        Start("vde_switch", "--hub", "--tap", _near, "--sock", socket);
        Wait.Until(() => File.Exists(Path.Combine(socket, "ctl")), "vde_switch does not listen");
        Start("wirefilter", "-v", $"{socket}:tap://{_far}", "-d", delay, "-l", lossPercent.ToString(CultureInfo.InvariantCulture));
        TestNetwork.Ip("link", "set", _near, "master", _detour, "up");
        TestNetwork.Ip("link", "set", _far, "master", _network, "up");
        TestNetwork.Ip("link", "set", _line, "master", _detour);
    }

    /// <summary>Both programs end when their standard input does, so it stays open.</summary>
    private void Start(string program, params string[] arguments) =>
        _programs.Add(Process.Start(new ProcessStartInfo(program, arguments)
        {
            UseShellExecute = false,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        })!);
}
