using Etcd.Foundation;

namespace Etcd.Server.Repairing;

/// <summary>Holds the first damage that any thread has found in the database since it was last dealt with.</summary>
internal sealed class DamageReports
{
    private CorruptException? _first;

    public CorruptException? First => Volatile.Read(ref _first);

    public void Add(CorruptException damage) => Interlocked.CompareExchange(ref _first, damage, null);

    public void Clear() => Volatile.Write(ref _first, null);
}
