using Etcd.Protocol.Raft;
using Etcd.Simulation.Scheduling;
using Etcd.Store.Apply;

#pragma warning disable IDE0130 // It is a part of the product's class.
namespace Etcd.Server.Applying;

internal sealed partial class ApplyLoop
{
    partial void ShowToSimulator(in Entry entry, in AppliedEntry done, bool inDatabase)
    {
        if (!inDatabase)
            SimProcess.Current?.Witness?.Applied(rooms, entry, done.Result);
        else if (entry.Index == rooms.Backend.ConsistentIndex)
            SimProcess.Current?.Witness?.Recovered(rooms, entry);
    }
}
