using System.Buffers;
using System.IO.Pipelines;

namespace Etcd.Tls.OpenSsl;

/// <summary>Writes plaintext to a TLS connection. It collects one record, and encrypts it when it is full or flushed.</summary>
internal sealed class EncryptingWriter(SslSession session, PipeWriter ciphertext) : PipeWriter
{
    // Rented, so that an idle connection has none.
    private byte[] _record = [];
    private int _length;
    private long _unflushedBytes;
    private bool _isCompleted;

    public override bool CanGetUnflushedBytes => true;

    public override long UnflushedBytes => _unflushedBytes;

    public override Memory<byte> GetMemory(int sizeHint = 0)
    {
        ObjectDisposedException.ThrowIf(_isCompleted, this);
        if (_record.Length - _length < Math.Max(sizeHint, 1))
        {
            Encrypt();
            _record = ArrayPool<byte>.Shared.Rent(Math.Max(sizeHint, SslSession.RecordBytes));
        }
        return _record.AsMemory(_length);
    }

    public override Span<byte> GetSpan(int sizeHint = 0) => GetMemory(sizeHint).Span;

    public override void Advance(int bytes)
    {
        _length += bytes;
        _unflushedBytes += bytes;
    }

    public override ValueTask<FlushResult> FlushAsync(CancellationToken cancellationToken = default)
    {
        Encrypt();
        _unflushedBytes = 0;
        return ciphertext.FlushAsync(cancellationToken);
    }

    public override void CancelPendingFlush() => ciphertext.CancelPendingFlush();

    /// <summary>The connection's own writer is completed by the code that closes the connection.</summary>
    public override void Complete(Exception? exception = null)
    {
        if (_isCompleted)
            return;
        if (exception is null)
            Encrypt();
        Release();
    }

    /// <summary>An unfinished record does not go back to the pool, because its writer may still be at work.</summary>
    public void Release() => _isCompleted = true;

    private void Encrypt()
    {
        if (_isCompleted || _length == 0)
            return;
        (byte[] record, int length) = (_record, _length);
        (_record, _length) = ([], 0);
        // OpenSSL's output buffer would keep the size of the largest write.
        for (int start = 0; start < length; start += SslSession.RecordBytes)
        {
            if (!session.Write(record.AsSpan(start, Math.Min(length - start, SslSession.RecordBytes)), ciphertext))
                break; // The other side no longer reads.
        }
        ArrayPool<byte>.Shared.Return(record);
    }
}
