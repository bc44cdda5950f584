using Etcd.Server.Snapshots;

namespace Fuzz.Targets;

/// <summary>A part of a snapshot's database: its head, and the compressed bytes.</summary>
internal sealed class SnapshotPartTarget : FuzzTarget
{
    private readonly byte[] _plain = new byte[SnapshotPart.MostBytes];

    public override IReadOnlyList<byte[]> Samples { get; } = [Part(1), Part(3000)];

    public override bool Accepts(byte[] input)
    {
        try
        {
            return SnapshotPart.TryUnpack(input, _plain.AsSpan(0, SnapshotPart.ReadHead(input).Bytes));
        }
        catch (IOException)
        {
            return false;
        }
    }

    private static byte[] Part(int bytes)
    {
        byte[] plain = [.. Enumerable.Range(0, bytes).Select(static at => (byte)(at * at % 37))];
        byte[] encoded = new byte[SnapshotPart.RoomFor(bytes)];
        return encoded[..new SnapshotPart(1, 2, 10_000, 100, bytes, Crc: 0).Encode(plain, encoded)];
    }
}
