using Microsoft.AspNetCore.Http.Features;

namespace Etcd.Api.Gateway;

/// <summary>The upgraded connection as .NET's WebSocket sees it. Its pongs and closing messages wait while <see cref="SocketFrames"/> is in
/// the middle of a frame.</summary>
internal sealed class SocketTransport(IHttpUpgradeFeature upgrade) : Stream, IHttpUpgradeFeature
{
    /// <summary>Write to it only with <see cref="WriteLock"/>.</summary>
    public Stream Connection { get; private set; } = Null;

    /// <summary>Held for the whole of a frame. It has no handle to release.</summary>
    public SemaphoreSlim WriteLock { get; } = new(1, 1);

    public bool IsUpgradableRequest => upgrade.IsUpgradableRequest;

    public override bool CanRead => true;

    public override bool CanWrite => true;

    public override bool CanSeek => false;

    public override long Length => throw new NotSupportedException();

    public override long Position { get => throw new NotSupportedException(); set => throw new NotSupportedException(); }

    public async Task<Stream> UpgradeAsync()
    {
        Connection = await upgrade.UpgradeAsync();
        return this;
    }

    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
        Connection.ReadAsync(buffer, cancellationToken);

    public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        await WriteLock.WaitAsync(cancellationToken);
        try
        {
            await Connection.WriteAsync(buffer, cancellationToken);
        }
        finally
        {
            WriteLock.Release();
        }
    }

    /// <summary>Does nothing, because Kestrel flushes each write.</summary>
    public override Task FlushAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public override void Flush() => throw new NotSupportedException();

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();
}
