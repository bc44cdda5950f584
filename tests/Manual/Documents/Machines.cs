using System.Globalization;
using Etcd.TestKit;

namespace Documents;

/// <summary>Three machines with the addresses of the documents: network namespaces on a bridge that nobody else sees, so that every port is
/// free and no address meets one of this network.</summary>
/// <remarks>Needs the right to make namespaces (root) and iproute2.</remarks>
internal sealed class Machines : IDisposable
{
    public const int Count = 3;

    /// <summary>Of machine 1; machine n is n - 1 further.</summary>
    private static readonly (string Network, int First)[] s_addresses = [("10.0.1", 10), ("172.16.10", 10), ("192.168.220", 101)];

    private readonly string _name = string.Create(CultureInfo.InvariantCulture, $"doc{Environment.ProcessId}");

    public Machines()
    {
        RealTool.Require("ip", "iproute2");
        try
        {
            Build();
        }
        catch
        {
            Dispose();
            throw;
        }
    }

    /// <summary>What goes before a command that shall run on the machine.</summary>
    public IReadOnlyList<string> Prefix(int machine) => ["ip", "netns", "exec", Namespace(machine)];

    public void Dispose()
    {
        for (int machine = 0; machine <= Count; machine++)
            RealTool.Run("/usr/bin/env", ["ip", "netns", "del", Namespace(machine)]);
    }

    /// <summary>0 is the bridge's.</summary>
    private string Namespace(int machine) => string.Create(CultureInfo.InvariantCulture, $"{_name}m{machine}");

    private void Build()
    {
        string hub = Namespace(0);
        Ip("netns", "add", hub);
        Ip("-n", hub, "link", "add", "hub", "type", "bridge");
        Ip("-n", hub, "link", "set", "hub", "up");
        for (int machine = 1; machine <= Count; machine++)
        {
            string own = Namespace(machine);
            Ip("netns", "add", own);
            Ip("-n", own, "link", "add", "eth0", "type", "veth", "peer", "name", $"port{machine}", "netns", hub);
            Ip("-n", hub, "link", "set", $"port{machine}", "master", "hub", "up");
            foreach ((string network, int first) in s_addresses)
                Ip("-n", own, "addr", "add", string.Create(CultureInfo.InvariantCulture, $"{network}.{first + machine - 1}/24"), "dev", "eth0");
            Ip("-n", own, "link", "set", "eth0", "up");
            Ip("-n", own, "link", "set", "lo", "up");
        }
    }

    private static void Ip(params string[] arguments) => RealTool.Run("/usr/bin/env", ["ip", .. arguments]).Succeeded();
}
