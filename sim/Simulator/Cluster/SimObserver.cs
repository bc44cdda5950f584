using Etcd.Server;
using Etcd.Store.Backend;

namespace Etcd.Simulation.Cluster;

/// <summary>Takes the place of the metrics, which no check reads.</summary>
internal sealed class SimObserver : IMemberObserver
{
    public void Committed(in CommitReport report)
    {
    }

    public void OutOfSpace(IOException reason)
    {
    }

    public void Failed(Exception reason)
    {
    }

    public void WalSynced(TimeSpan elapsed)
    {
    }

    public void WalWritten(int bytes, TimeSpan elapsed)
    {
    }

    public void LeaderChanged(ulong leaderId)
    {
    }

    public void Applied(int entries, TimeSpan elapsed)
    {
    }
}
