using System.Buffers;
using Google.Protobuf;

namespace Etcd.Store.Auth;

/// <summary>The record of a role, encoded when it is first read. A role is one record, and of all its versions between two commits only the
/// last is written. Thread-safe.</summary>
internal sealed class RoleRecord(StoredRole role) : MemoryManager<byte>
{
    public override Memory<byte> Memory => CreateMemory(role.EncodedBytes);

    private byte[] Encoded => LazyInitializer.EnsureInitialized(ref field, () => role.ToMessage().ToByteArray());

    public override Span<byte> GetSpan() => Encoded;

    public override MemoryHandle Pin(int elementIndex = 0) => Encoded.AsMemory(elementIndex).Pin();

    public override void Unpin()
    {
    }

    protected override void Dispose(bool disposing)
    {
    }
}
