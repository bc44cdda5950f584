using Etcd.Protocol.Kv;
using Etcd.Store.Alarms;
using Etcd.Store.Backend;
using Etcd.Store.Tests.Backend;
using Google.Protobuf;

namespace Etcd.Store.Tests.Alarms;

public sealed class LargestPrefixesTests
{
    [Fact]
    public void Of_PrefixesOfSeveralSizes_NamesTheLargest()
    {
        using BatchingBackend backend = BackendFixture.Open(BackendFixture.NewDisk());
        Assert.Equal("", LargestPrefixes.Of(backend));
        ulong index = 0;
        for (int i = 0; i < 600; i++)
        {
            Put($"/registry/pods/ns/{i}", 1000);
            Put($"/registry/leases/{i}", 60);
            if (i % 6 == 0)
                Put($"big:{i}", 20_000); // Three times as much as the pods.
        }
        backend.CommitNow();
        string[] found = LargestPrefixes.Of(backend).Split(", ");
        Assert.Equal(["big:", "/registry/pods/"], found.Take(2).Select(static text => text.Split(' ')[0]));
        Assert.InRange(int.Parse(found[0].Split(' ')[1].TrimEnd('%')), 55, 90);

        void Put(string key, int valueBytes)
        {
            byte[] record = new KeyValue { Key = ByteString.CopyFromUtf8(key), Value = ByteString.CopyFrom(new byte[valueBytes]) }.ToByteArray();
            index++;
            backend.Apply(index, () => backend.AppendRecord(new Revision((long)index + 1, 0), tombstone: false, record));
        }
    }
}
