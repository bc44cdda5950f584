using System.Text;
using Etcd.Foundation.Logging;
using Etcd.Server.Snapshots;
using Microsoft.Extensions.Time.Testing;

namespace Etcd.Server.Tests.Snapshots;

public sealed class PartUploadTests
{
    private const int PartBytes = 100_000, Parts = 6;

    /// <summary>Random hex digits have no repeats, and only the denser compression halves them.</summary>
    [Theory]
    [InlineData(10_000_000, 0.5)]
    [InlineData(100_000_000, 1.0)]
    public async Task Parts_AreCompressedDensely_OnlyOnASlowLink(int bytesPerSecond, double shareSent)
    {
        byte[] database = Encoding.ASCII.GetBytes(new Random(1).GetHexString(Parts * PartBytes));
        using var source = new MemoryStream(database);
        var clock = new FakeTimeProvider();
        var upload = new PartUpload(
            memberId: 1, new SnapshotPart(7, 1000, database.Length, 0, 0, 0), next => source.Read(next.Span), static () => true,
            new MemberOptions { SnapshotPartBytes = PartBytes }, clock, Logger.None);
        (byte[] received, int lastBytes) = (new byte[database.Length], 0);

        await upload.RunAsync(PostAsync, CancellationToken.None);

        Assert.Equal(database, received);
        Assert.Equal(shareSent, (double)lastBytes / PartBytes, tolerance: 0.05);

        Task<bool> PostAsync(ReadOnlyMemory<byte> encoded, CancellationToken cancellationToken)
        {
            SnapshotPart part = SnapshotPart.ReadHead(encoded.Span);
            lastBytes = encoded.Length;
            clock.Advance(TimeSpan.FromSeconds((double)encoded.Length / bytesPerSecond));
            return Task.FromResult(SnapshotPart.TryUnpack(encoded.Span, received.AsSpan((int)part.Offset, part.Bytes)));
        }
    }
}
