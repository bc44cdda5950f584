using Etcd.Store.Backend;

namespace Etcd.Server.Tests.Crashes;

/// <summary>Sees nothing.</summary>
internal sealed class Unobserved : IMemberObserver
{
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

    public void Committed(in CommitReport report)
    {
    }

    public void OutOfSpace(IOException reason)
    {
    }

    public void Failed(Exception reason)
    {
    }
}
