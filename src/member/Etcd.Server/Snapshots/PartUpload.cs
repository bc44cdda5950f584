using Etcd.Foundation;
using Etcd.Foundation.Logging;
using Etcd.Server.Peers;

namespace Etcd.Server.Snapshots;

/// <summary>Sends one database in compressed parts, and repeats a part that fails. One use.</summary>
/// <param name="whole">The part that would be the whole database, without its bytes and checksum.</param>
/// <param name="read">Copies the next bytes of the database.</param>
/// <param name="isWanted">False once the receiver would ignore the snapshot.</param>
internal sealed class PartUpload(
    ulong memberId, SnapshotPart whole, Func<Memory<byte>, int> read, Func<bool> isWanted, MemberOptions options, TimeProvider clock,
    Logger log)
{
    /// <summary>A receiver without room rejects the first part, again and again.</summary>
    private const int MostFirstBytes = 100_000;

    private static readonly TimeSpan s_leastPatience = TimeSpan.FromSeconds(5), s_pause = TimeSpan.FromMilliseconds(500);

    private readonly byte[] _plain = new byte[Math.Min(options.SnapshotPartBytes, whole.DatabaseBytes)];
    private readonly long _started = clock.GetTimestamp();
    private SnapshotPart _packed = whole;

    /// <summary>Returns when the receiver has the database on its disk.</summary>
    /// <exception cref="IOException">It has not; says why.</exception>
    public async Task RunAsync(PartPost post, CancellationToken cancellationToken)
    {
        byte[] sending = new byte[SnapshotPart.RoomFor(_plain.Length)], next = new byte[sending.Length];
        Task<int> packing = PackAsync(next);
        try
        {
            while (await packing is > 0 and var bytes)
            {
                (sending, next) = (next, sending);
                SnapshotPart head = _packed;
                packing = PackAsync(next);
                await SendAsync(post, sending.AsMemory(0, bytes), head, cancellationToken);
            }
        }
        finally
        {
            // The caller closes the database next.
            await ((Task)packing).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        }
    }

    /// <returns>Encoded bytes of the next part; 0 after the last.</returns>
    private Task<int> PackAsync(byte[] encoded) => options.Executor.RunBlockingAsync(() =>
    {
        int wanted = _packed.End == 0 ? Math.Min(_plain.Length, MostFirstBytes) : _plain.Length;
        ReadOnlySpan<byte> plain = _plain.AsSpan(0, read(_plain.AsMemory(0, wanted)));
        if (plain.IsEmpty)
            return 0;
        _packed = _packed with { Offset = _packed.End, Bytes = plain.Length, Crc = Crc32C.Update(_packed.Crc, plain) };
        return _packed.Encode(plain, encoded, isEncrypted: !options.Keys.IsEmpty);
    });

    /// <remarks>The database grows while its old state is held. So a part is tried only for as long as it would take to begin
    /// again.</remarks>
    private async Task SendAsync(PartPost post, ReadOnlyMemory<byte> part, SnapshotPart head, CancellationToken cancellationToken)
    {
        for (TimeSpan? givesUpAt = null; ; await Task.Delay(s_pause, clock, cancellationToken))
        {
            if (!isWanted())
                throw new IOException("the leader has changed");
            try
            {
                if (!await post(part, cancellationToken))
                    throw new IOException("the receiver no longer has the earlier parts");
                return;
            }
            catch (PeerCallException failure)
            {
                TimeSpan elapsed = clock.GetElapsedTime(_started);
                if (elapsed > givesUpAt)
                    throw new IOException(failure.Message, failure);
                if (givesUpAt is not null)
                    continue;
                givesUpAt = elapsed + (elapsed > s_leastPatience ? elapsed : s_leastPatience);
                log.Warn(
                    "a database snapshot is interrupted; trying to resume it", LogField.Hex("remote-peer-id", memberId),
                    ("sent-bytes", head.Offset), ("bytes", head.DatabaseBytes), LogField.Error(failure));
            }
        }
    }
}
