using System.Globalization;
using System.Net.NetworkInformation;
using Etcd.TestKit;

namespace ClusterFaults.Hosts;

/// <summary>Hosts of our own on this machine: network namespaces on one bridge, which the test can reach as well.</summary>
/// <remarks>Needs the right to make namespaces (root) and iproute2. What is cut is cut for packets in one direction: a route that
/// drops them on the sender's side, so a partition may be one-way.</remarks>
internal sealed class TestNetwork : IDisposable
{
    /// <summary>The test's own process, as the receiver of a <see cref="Cut"/>.</summary>
    public const int Clients = 253;

    private readonly string _name;
    private readonly string _subnet;
    private readonly int _hosts;
    private readonly Dictionary<int, SlowLine> _slowLines = [];

    private TestNetwork(int hosts)
    {
        _hosts = hosts;
        // Names and addresses by process id, so that two runs on one machine do not meet.
        _name = string.Create(CultureInfo.InvariantCulture, $"ec{Environment.ProcessId % 100_000}");
        string[] taken = [.. NetworkInterface.GetAllNetworkInterfaces().SelectMany(static link => link.GetIPProperties().UnicastAddresses).Select(static own => own.Address.ToString())];
        _subnet = Enumerable.Range(Environment.ProcessId, 200)
            .Select(static id => string.Create(CultureInfo.InvariantCulture, $"10.{88 + id % 200 / 100}.{id % 100 + 100}"))
            .First(subnet => !Array.Exists(taken, address => address.StartsWith(subnet + ".", StringComparison.Ordinal)));
    }

    /// <summary>Makes the hosts; skips the test where that is not possible (in CI, it fails).</summary>
    public static TestNetwork Create(int hosts)
    {
        RealTool.Require("ip", "iproute2");
        var network = new TestNetwork(hosts);
        network.Dispose(); // What a run that was killed left under the same name.
        try
        {
            network.Build();
            return network;
        }
        catch
        {
            network.Dispose();
            throw;
        }
    }

    public string Namespace(int host) => $"{_name}n{host}";

    public string Address(int host) => $"{_subnet}.{host + 1}";

    /// <summary>Drops what one host sends to another.</summary>
    public void Cut(int from, int to) => Ip("-n", Namespace(from), "route", "replace", "blackhole", $"{Address(to)}/32");

    /// <summary>Takes back every <see cref="Cut"/>.</summary>
    public void Heal()
    {
        for (int from = 0; from < _hosts; from++)
            TryIp("-n", Namespace(from), "route", "flush", "type", "blackhole");
    }

    /// <summary>Delays and loses what a host sends and receives.</summary>
    public void Disturb(int host, TimeSpan delay, int lossPercent)
    {
        Calm(host);
        _slowLines[host] = new SlowLine(_name, Line(host), host, delay, delay / 2, lossPercent);
    }

    public void Calm(int host)
    {
        if (_slowLines.Remove(host, out SlowLine? line))
            line.Dispose();
    }

    public void Dispose()
    {
        for (int host = 0; host < _hosts; host++)
        {
            Calm(host);
            // A socket with unsent data keeps its namespace alive for minutes, and the next test needs this link's name.
            TryIp("link", "del", Line(host));
            TryIp("netns", "del", Namespace(host));
        }
        TryIp("link", "del", _name);
    }

    private void Build()
    {
        Ip("link", "add", _name, "type", "bridge");
        Ip("addr", "add", $"{Address(Clients)}/24", "dev", _name);
        Ip("link", "set", _name, "up");
        for (int host = 0; host < _hosts; host++)
        {
            Ip("netns", "add", Namespace(host));
            Ip("link", "add", Line(host), "type", "veth", "peer", "name", "eth0", "netns", Namespace(host));
            Ip("link", "set", Line(host), "master", _name, "up");
            Ip("-n", Namespace(host), "addr", "add", $"{Address(host)}/24", "dev", "eth0");
            Ip("-n", Namespace(host), "link", "set", "eth0", "up");
            Ip("-n", Namespace(host), "link", "set", "lo", "up");
        }
    }

    private string Line(int host) => $"{_name}v{host}";

    internal static void Ip(params string[] arguments) => RealTool.Run("/usr/bin/env", ["ip", .. arguments]).Succeeded();

    internal static void TryIp(params string[] arguments) => RealTool.Run("/usr/bin/env", ["ip", .. arguments]);
}
