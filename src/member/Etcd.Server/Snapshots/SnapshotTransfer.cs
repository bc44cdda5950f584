using Etcd.Bolt;
using Etcd.Wal.Snapshots;

namespace Etcd.Server.Snapshots;

/// <summary>One database on its way from the leader: its file, and what its bytes say about its pages. Not thread-safe.</summary>
internal sealed record SnapshotTransfer(IncomingDatabase File, BoltArrival Pages) : IDisposable
{
    private byte[] _buffer = [];
    private int _heldBytes;

    /// <summary>Not from the shared pool, which would leave each one with the short-lived thread that returns it.</summary>
    public Span<byte> Buffer(int bytes) =>
        (_buffer.Length >= bytes ? _buffer : _buffer = GC.AllocateUninitializedArray<byte>(bytes)).AsSpan(0, bytes);

    /// <summary>Keeps the first bytes of the <see cref="Buffer"/> for <see cref="WriteHeld"/>.</summary>
    public void Hold(int bytes) => _heldBytes = bytes;

    public void WriteHeld()
    {
        Write(_buffer.AsSpan(0, _heldBytes));
        _heldBytes = 0;
    }

    public void Write(ReadOnlySpan<byte> bytes)
    {
        Pages.Add(bytes);
        File.Write(bytes);
    }

    public void Dispose() => File.Dispose();
}
