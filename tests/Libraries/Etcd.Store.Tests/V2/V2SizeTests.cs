using System.Buffers;
using System.Text;
using Etcd.Foundation.GoText;
using Etcd.Store.V2;

namespace Etcd.Store.Tests.V2;

/// <summary>A large value is in memory once: in the tree, in the history, while the store is saved and after it was read.</summary>
public sealed class V2SizeTests
{
    private const int Values = 40, ValueBytes = 100_000, AllBytes = Values * ValueBytes;

    private readonly V2Store _store = new();

    public V2SizeTests()
    {
        for (int i = 0; i < Values; i++)
            _store.Set($"/1/k/{i}", directory: false, $"{i}".PadRight(ValueBytes, 'v'), V2Expiry.Never, now: 0);
    }

    [Fact]
    public void Values_CountOnce()
    {
        _store.Set("/1/k/0", directory: false, "", new V2Expiry(0, Refresh: true), now: 0);
        Assert.InRange(_store.TreeBytes + _store.CountHistoryBytes(), AllBytes, AllBytes * 1.1);
        Assert.InRange(_store.DocumentBytes, _store.Save().Length * 0.99, _store.Save().Length * 1.1);
    }

    [Fact]
    public void Values_DeletedRecursively_CountAsHistory()
    {
        _store.Delete("/1/k", directory: true, recursive: true, now: 0);
        Assert.InRange(_store.TreeBytes, 0, 10_000);
        Assert.InRange(_store.CountHistoryBytes(), AllBytes, AllBytes * 1.1);
    }

    [Fact]
    public void Capture_CopiesNoValue_AndKeepsItsMoment()
    {
        byte[] expected = _store.Save();
        long before = GC.GetAllocatedBytesForCurrentThread();
        V2Capture capture = _store.Capture();
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, AllBytes / 10);

        _store.Update("/1/k/0", "changed", V2Expiry.Never, now: 0);
        Assert.Equal(expected, capture.ToArray());
    }

    [Fact]
    public void Recover_SharesValuesBetweenTreeAndHistory()
    {
        var recovered = new V2Store();
        recovered.Recover(_store.Save());
        Assert.InRange(recovered.TreeBytes + recovered.CountHistoryBytes(), AllBytes, AllBytes * 1.1);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(100)]
    public void Values_WithEscapes_AreWrittenAsStringsAre(int times)
    {
        string value = string.Concat(Enumerable.Repeat("a\"\\<>&\u2028\u2029\u2027€\0\b\n\u001fä😀", times));
        _store.Set("/1/escaped", directory: false, value, V2Expiry.Never, now: 0);
        var expected = new ArrayBufferWriter<byte>();
        GoJson.WriteString(expected, value);

        byte[] document = _store.Save();

        Assert.Equal(2, document.AsSpan().Count(expected.WrittenSpan));
        Assert.Equal(expected.WrittenCount - 2, GoJson.LengthOfUtf8(Encoding.UTF8.GetBytes(value)));
        _store.Recover(document);
        Assert.Equal(value, _store.ValueOf("/1/escaped"));
    }
}
