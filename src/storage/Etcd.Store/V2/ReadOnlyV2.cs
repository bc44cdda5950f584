using System.Buffers;

namespace Etcd.Store.V2;

/// <summary>What any thread may do with a <see cref="V2Store"/>: read and watch. Its members are documented there.</summary>
public sealed class ReadOnlyV2(V2Store store)
{
    public bool HasKeys => store.HasKeys;

    public bool HasUserData => store.HasUserData;

    public ulong Index => store.Index;

    public uint Hash => store.Hash;

    public V2Capture Capture() => store.Capture();

    public V2Result Get(string path, bool recursive, long now) => store.Get(path, recursive, now);

    public long AnswerBytes(string path, bool recursive, long enough) => store.AnswerBytes(path, recursive, enough);

    public string ValueOf(string path) => store.ValueOf(path);

    public V2Error? Watch(string path, bool recursive, bool stream, ulong sinceIndex, Action readable, out V2Watcher? watcher) =>
        store.Watch(path, recursive, stream, sinceIndex, readable, out watcher);

    public ulong Statistic(V2Counter counter) => store.Statistic(counter);

    public void WriteStats(IBufferWriter<byte> output) => store.WriteStats(output);
}
