using System.Text;
using Etcd.Store.Lease;

namespace Etcd.Store.Tests.Mvcc;

/// <summary>Which keys hang on which lease, and nothing else.</summary>
internal sealed class FakeLeases : ILeaseKeys
{
    private readonly SortedDictionary<string, long> _leaseOf = new(StringComparer.Ordinal);

    public HashSet<long> Granted { get; } = [];

    public bool Exists(long leaseId) => Granted.Contains(leaseId);

    public void Attach(long leaseId, ReadOnlyMemory<byte> key)
    {
        Assert.Contains(leaseId, Granted);
        _leaseOf[Encoding.Latin1.GetString(key.Span)] = leaseId;
    }

    public void Detach(ReadOnlySpan<byte> key) => _leaseOf.Remove(Encoding.Latin1.GetString(key));

    public List<string> KeysOf(long leaseId) => [.. _leaseOf.Where(pair => pair.Value == leaseId).Select(pair => pair.Key)];

    public void Forget() => _leaseOf.Clear();
}
