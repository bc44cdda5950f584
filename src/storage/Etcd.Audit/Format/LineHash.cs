using System.Runtime.InteropServices;
using System.Security.Cryptography;

namespace Etcd.Audit.Format;

/// <summary>SHA-256 of a line without its line end. The default precedes the first line of a chain.</summary>
[StructLayout(LayoutKind.Sequential)]
internal readonly record struct LineHash(UInt128 First, UInt128 Second)
{
    public const int Bytes = 32;

    public static LineHash Of(ReadOnlySpan<byte> line)
    {
        Span<byte> hash = stackalloc byte[Bytes];
        SHA256.HashData(line, hash);
        return Read(hash);
    }

    public static LineHash Read(ReadOnlySpan<byte> hash) => MemoryMarshal.Read<LineHash>(hash);

    public void CopyTo(Span<byte> hash) => MemoryMarshal.Write(hash, this);
}

/// <summary>The end of a chain.</summary>
/// <param name="Sequence">Of its last line; 0 before the first.</param>
/// <param name="Index">Every raft entry up to this one that needs a line has it, or is counted as lost.</param>
internal readonly record struct ChainPosition(long Sequence, LineHash Hash, ulong Index)
{
    /// <summary>The ID of the data key whose envelope stands in a line since the last checkpoint; null if none does.</summary>
    public string? KnownKeyId { get; init; }
}
