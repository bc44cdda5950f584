using System.Buffers;
using System.IO.Pipelines;
using System.Runtime.CompilerServices;
using Microsoft.AspNetCore.Connections;

namespace Etcd.Tls.OpenSsl;

/// <summary>Reads plaintext from a TLS connection: pulls ciphertext only when its own reader wants more, so that a slow reader slows the
/// client and not the memory.</summary>
/// <remarks>The pipe inside is only the keeper of the buffers; both its ends are here.</remarks>
internal sealed class DecryptingReader(SslSession session, PipeReader ciphertext, PipeOptions options) : PipeReader
{
    private readonly Pipe _plaintext = new(options);
    private int _isCancelRequested;
    private bool _isWriterCompleted, _hasPulled;

    public override bool TryRead(out ReadResult result)
    {
        if (Interlocked.Exchange(ref _isCancelRequested, 0) == 1)
            _plaintext.Reader.CancelPendingRead();
        return _plaintext.Reader.TryRead(out result);
    }

    public override ValueTask<ReadResult> ReadAsync(CancellationToken cancellationToken = default) =>
        TryRead(out ReadResult result) ? ValueTask.FromResult(result) : PullAsync(cancellationToken);

    public override void AdvanceTo(SequencePosition consumed) => _plaintext.Reader.AdvanceTo(consumed);

    public override void AdvanceTo(SequencePosition consumed, SequencePosition examined) => _plaintext.Reader.AdvanceTo(consumed, examined);

    public override void CancelPendingRead()
    {
        Volatile.Write(ref _isCancelRequested, 1);
        ciphertext.CancelPendingRead();
    }

    public override void Complete(Exception? exception = null) => ciphertext.Complete(exception);

    public void Release()
    {
        CompleteWriter(null);
        _plaintext.Reader.Complete();
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private async ValueTask<ReadResult> PullAsync(CancellationToken cancellationToken)
    {
        // The handshake may have taken in more than it needed.
        bool goesOn = _hasPulled ? !_isWriterCompleted : Decrypt();
        _hasPulled = true;
        ReadResult result;
        while (!TryRead(out result) && goesOn)
        {
            ReadResult read = await ciphertext.ReadAsync(cancellationToken);
            session.Feed(read.Buffer);
            ciphertext.AdvanceTo(read.Buffer.End);
            goesOn = Decrypt();
            // An end without close_notify: HTTP/2 frames and HTTP/1.1 lengths tell whether something is missing.
            if (goesOn && read.IsCompleted)
                CompleteWriter(null);
        }
        return result;
    }

    /// <summary>Moves what can be decrypted to the reader.</summary>
    /// <returns>False if nothing will follow.</returns>
    private bool Decrypt()
    {
        if (_isWriterCompleted)
            return false;
        // Not into the pipe at first: it would keep a block for as long as nothing comes.
        Span<byte> first = stackalloc byte[1024];
        for (bool isFirst = true; ; isFirst = false)
        {
            switch (session.Read(isFirst ? first : _plaintext.Writer.GetSpan(), out int count))
            {
                case ReadOutcome.Bytes when isFirst:
                    _plaintext.Writer.Write(first[..count]);
                    continue;
                case ReadOutcome.Bytes:
                    _plaintext.Writer.Advance(count);
                    continue;
                case ReadOutcome.NeedsInput:
                    Publish();
                    return true;
                case ReadOutcome.Ended:
                    CompleteWriter(null);
                    break;
                default:
                    CompleteWriter(new ConnectionResetException($"tls: {session.Error.Text}"));
                    break;
            }
            return false;
        }
    }

    /// <summary>Never waits: the pipe has no upper bound of its own, reading stops while it holds something.</summary>
    private void Publish() => _ = _plaintext.Writer.FlushAsync();

    private void CompleteWriter(Exception? exception)
    {
        if (_isWriterCompleted)
            return;
        _isWriterCompleted = true;
        _plaintext.Writer.Complete(exception);
    }
}
