using Etcd.RaftChecks.Model;
using Etcd.Simulation.Scheduling;

namespace Etcd.RaftChecks.Schedules;

/// <summary>Loses, repeats and reorders a cluster's messages, and holds some back for many terms.</summary>
internal sealed class FaultyNetwork(Cluster cluster, SimRandom random)
{
    private const int MaxHeld = 60, MaxUnderWay = 100;

    private readonly List<Packet> _held = [];

    // Chances are per ten thousand.
    private readonly int _reordering = random.Pick([0, 500, 5000]);
    private readonly int _failure = random.Pick([0, 200, 1500]);
    private readonly int _repetition = random.Pick([0, 200, 1000]);

    /// <summary>Decides the fate of one message that is under way.</summary>
    public void Move(Conditions conditions)
    {
        Packet packet = Take(cluster.Network, random.Chance(_reordering) ? random.Below(cluster.Network.Count) : 0);
        bool arrives = !conditions.Cuts(packet) && !random.Chance(_failure) && cluster.Network.Count < MaxUnderWay;
        cluster.Finish(packet, arrives);
        if (!arrives && random.Below(4) == 0)
            cluster.Do(packet.Sender, new Input.Unreachable(packet.Message.To));
        if (!arrives || random.Chance(_repetition))
            _held.Add(packet);
        if (_held.Count > MaxHeld)
            _held.RemoveAt(random.Below(_held.Count));
    }

    /// <summary>Delivers a few messages that seemed lost or have arrived before, also across a cut link.</summary>
    public void DeliverHeld()
    {
        for (int left = random.Between(1, 5); left > 0 && _held.Count > 0; left--)
            cluster.Finish(Take(_held, random.Below(_held.Count)), arrives: true);
    }

    private static Packet Take(List<Packet> packets, int place)
    {
        Packet packet = packets[place];
        packets.RemoveAt(place);
        return packet;
    }
}
