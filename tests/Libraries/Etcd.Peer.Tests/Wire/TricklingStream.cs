using Etcd.Foundation.Files;

namespace Etcd.Peer.Tests.Wire;

/// <summary>Gives bytes in pieces of random length, as a socket does.</summary>
internal sealed class TricklingStream(ReadOnlyMemory<byte> bytes, Random random, bool wholeReads = false) : SequentialStream
{
    private int _position;

    /// <summary>After the last byte comes nothing, not even the end.</summary>
    public bool EndsInSilence { get; init; }

    public override bool CanRead => true;

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        int left = Math.Min(bytes.Length - _position, buffer.Length);
        if (left == 0 && EndsInSilence)
            await Task.Delay(Timeout.Infinite, cancellationToken);
        int count = left == 0 || wholeReads ? left : random.Next(1, Math.Min(left, 5000) + 1);
        bytes.Slice(_position, count).CopyTo(buffer);
        _position += count;
        return count;
    }
}
