using Etcd.RaftChecks.Model;
using Etcd.Simulation.Scheduling;

namespace Etcd.RaftChecks.Schedules;

/// <summary>The faults that last for a part of a run: cut links, stalled disks and applies, and stopped clocks.</summary>
internal sealed class Conditions
{
    private readonly bool[,] _isCut;
    private readonly (bool Disk, bool Apply, bool Clock)[] _stalls;

    public Conditions(SimRandom random, int size)
    {
        // Chances are per ten thousand.
        int apart = random.Pick([0, 2000, 5000]), oneWay = random.Pick([0, 0, 2500]), stall = random.Pick([0, 1000, 3000]);
        bool[] sides = [.. Enumerable.Range(0, size).Select(_ => random.Chance(apart))];
        _isCut = new bool[size, size];
        for (int from = 0; from < size; from++)
        {
            for (int to = 0; to < size; to++)
                _isCut[from, to] = sides[from] != sides[to] || random.Chance(oneWay);
        }
        _stalls = [.. sides.Select(_ => (random.Chance(stall), random.Chance(stall), random.Chance(stall)))];
    }

    public bool Cuts(Packet packet) => _isCut[packet.Sender - 1, packet.Message.To - 1];

    public bool Stalls(ulong memberId, Input input) => input switch
    {
        Input.Save or Input.Load => _stalls[memberId - 1].Disk,
        Input.Apply => _stalls[memberId - 1].Apply,
        Input.Tick => _stalls[memberId - 1].Clock,
        _ => false,
    };
}
