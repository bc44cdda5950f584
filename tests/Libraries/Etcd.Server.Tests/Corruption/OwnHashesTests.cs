using Etcd.Server.Corruption;
using Etcd.Store.Mvcc;

namespace Etcd.Server.Tests.Corruption;

public sealed class OwnHashesTests
{
    [Fact]
    public void At_ComputesEachRevisionOnce_AndTriesAgainOneThatWasNotReached()
    {
        long current = 5;
        List<long> computed = [];
        var hashes = new OwnHashes(revision =>
        {
            computed.Add(revision);
            return revision > current ? null : default(KeyValueHash) with { Revision = revision };
        });
        Assert.Equal([5, 5, null], new[] { hashes.At(5)?.Revision, hashes.At(5)?.Revision, hashes.At(6)?.Revision });
        current = 6;
        Assert.Equal(6, hashes.At(6)?.Revision);
        Assert.Equal([5, 6, 6], computed);
    }
}
