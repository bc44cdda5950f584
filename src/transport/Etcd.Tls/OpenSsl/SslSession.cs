using System.Buffers;
using System.IO.Pipelines;
using System.Net.Security;
using System.Runtime.InteropServices;
using System.Security.Cryptography.X509Certificates;
using Etcd.Tls.Verification;

namespace Etcd.Tls.OpenSsl;

/// <summary>How far a handshake is.</summary>
internal enum HandshakeStep
{
    NeedsInput,
    Done,
    Failed,
}

/// <summary>What a read brought.</summary>
internal enum ReadOutcome
{
    Bytes,
    NeedsInput,
    Ended,
    Failed,
}

/// <summary>One connection's TLS: ciphertext is fed in and drained, plaintext is read and written; it never touches a socket.</summary>
/// <remarks>The only owner of its <c>SSL</c>. Reading and writing may happen on two threads: a lock makes them take turns, because an
/// <c>SSL</c> is not thread-safe.
/// <code>
/// socket → Feed → [memory BIO] → Read  → plaintext
/// socket ← Drain ← [memory BIO] ← Write ← plaintext
/// </code></remarks>
internal sealed unsafe class SslSession : IDisposable
{
    /// <summary>The largest plaintext of one record (RFC 8446 §5.1).</summary>
    public const int RecordBytes = 16 * 1024;

    // Answers that stay here while we have nothing to write; an honest client causes a few hundred bytes.
    private const int MostUnsentAnswerBytes = 16 * 1024;

    private readonly Lock _lock = new();
    private readonly ServerContext _context;
    private readonly SslHandle _ssl;
    private readonly nint _input;
    private readonly nint _output;
    private bool _isBroken;
    private bool _isDisposed;

    public SslSession(ServerContext context)
    {
        _context = context;
        _ssl = new SslHandle(LibSsl.SSL_new(context.Handle));
        _input = LibSsl.BIO_new(LibSsl.BIO_s_mem());
        _output = LibSsl.BIO_new(LibSsl.BIO_s_mem());
        if (_ssl.IsInvalid || _input == 0 || _output == 0)
        {
            _ = LibSsl.BIO_free(_input);
            _ = LibSsl.BIO_free(_output);
            _ssl.Dispose();
            throw new InvalidOperationException("OpenSSL has no memory for a connection");
        }
        LibSsl.SSL_set_bio(_ssl, _input, _output); // The SSL owns both from here.
        LibSsl.SSL_set_accept_state(_ssl);
        if (context.Verifier is not null)
            LibSsl.SSL_set_msg_callback(_ssl, &SslCallbacks.SeeMessage);
    }

    public X509Certificate2 OwnCertificate => _context.Identity.Certificate;

    /// <summary>The caller's certificate and chain; null if none was asked for.</summary>
    public VerifiedCertificate? Caller { get; private set; }

    /// <summary>Why its certificate was refused.</summary>
    public TlsRefusal? Refusal { get; private set; }

    /// <summary>Whether HTTP/2 may be agreed on.</summary>
    public bool SpeaksHttp2 { get; init; } = true;

    /// <summary>What a client offered that speaks neither HTTP/2 nor HTTP/1.1.</summary>
    public IReadOnlyList<string> RefusedProtocols { get; set; } = [];

    /// <summary>The caller's <see cref="CertificateMessage"/>, until it is judged.</summary>
    public byte[]? CallersMessage { get; set; }

    /// <summary>What broke inside a callback.</summary>
    public Exception? Failure { get; set; }

    /// <summary>The error that ended the session.</summary>
    public OpenSslError Error { get; private set; }

    /// <summary>The host that the client asked for; empty if it did not say.</summary>
    public string ServerName
    {
        get
        {
            lock (_lock)
                return _isDisposed ? "" : Marshal.PtrToStringUTF8(LibSsl.SSL_get_servername(_ssl, 0)) ?? "";
        }
    }

    /// <summary>As on the wire: 0x0303 or 0x0304.</summary>
    public int Version => LibSsl.SSL_version(_ssl);

    public TlsCipherSuite CipherSuite
    {
        get
        {
            nint cipher = LibSsl.SSL_get_current_cipher(_ssl);
            return cipher == 0 ? default : (TlsCipherSuite)LibSsl.SSL_CIPHER_get_protocol_id(cipher);
        }
    }

    /// <summary>What ALPN chose; empty without it.</summary>
    public byte[] ApplicationProtocol
    {
        get
        {
            byte* name;
            uint length;
            LibSsl.SSL_get0_alpn_selected(_ssl, &name, &length);
            return new ReadOnlySpan<byte>(name, (int)length).ToArray();
        }
    }

    /// <summary>Takes ciphertext from the socket.</summary>
    public void Feed(in ReadOnlySequence<byte> ciphertext)
    {
        lock (_lock)
        {
            if (_isDisposed || _isBroken)
                return;
            foreach (ReadOnlyMemory<byte> segment in ciphertext)
            {
                fixed (byte* start = segment.Span)
                {
                    if (segment.Length > 0 && LibSsl.BIO_write(_input, start, segment.Length) != segment.Length)
                        throw new InvalidOperationException("OpenSSL has no memory for what a client sent");
                }
            }
        }
    }

    /// <summary>Goes on with the handshake as far as what was fed allows. <see cref="Drain"/> afterwards, whatever it says.</summary>
    public HandshakeStep Advance()
    {
        lock (_lock)
        {
            LibSsl.ERR_clear_error();
            SslCallbacks.Current = this;
            int result = LibSsl.SSL_do_handshake(_ssl);
            SslCallbacks.Current = null;
            if (result == 1)
                return FinishHandshake();
            if (LibSsl.SSL_get_error(_ssl, result) == LibSsl.ErrorWantRead)
                return HandshakeStep.NeedsInput;
            Break();
            return HandshakeStep.Failed;
        }
    }

    /// <summary>Reads plaintext.</summary>
    /// <param name="count">Bytes read, if the outcome is <see cref="ReadOutcome.Bytes"/>.</param>
    public ReadOutcome Read(Span<byte> plaintext, out int count)
    {
        count = 0;
        lock (_lock)
        {
            if (_isDisposed || _isBroken)
                return ReadOutcome.Failed;
            LibSsl.ERR_clear_error();
            SslCallbacks.Current = this;
            fixed (byte* start = plaintext)
                count = LibSsl.SSL_read(_ssl, start, plaintext.Length);
            SslCallbacks.Current = null;
            if (count > 0)
                return ReadOutcome.Bytes;
            switch (LibSsl.SSL_get_error(_ssl, count))
            {
                case LibSsl.ErrorWantRead when LibSsl.BIO_ctrl_pending(_output) <= MostUnsentAnswerBytes:
                    return ReadOutcome.NeedsInput;
                case LibSsl.ErrorZeroReturn:
                    return ReadOutcome.Ended;
                default:
                    Break();
                    return ReadOutcome.Failed;
            }
        }
    }

    /// <summary>Encrypts plaintext and moves the ciphertext to the socket's writer, in one turn: bytes left between the two would look to the
    /// reading side like answers that are not fetched.</summary>
    /// <returns>False if the session is over.</returns>
    public bool Write(ReadOnlySpan<byte> plaintext, PipeWriter output)
    {
        lock (_lock)
        {
            if (_isDisposed || _isBroken)
                return false;
            LibSsl.ERR_clear_error();
            int written;
            fixed (byte* start = plaintext)
                written = LibSsl.SSL_write(_ssl, start, plaintext.Length);
            if (written != plaintext.Length)
                Break();
            DrainLocked(output);
            return !_isBroken;
        }
    }

    /// <summary>Tells the other side that nothing more comes.</summary>
    public void Close()
    {
        lock (_lock)
        {
            if (_isDisposed || _isBroken)
                return;
            LibSsl.ERR_clear_error();
            _ = LibSsl.SSL_shutdown(_ssl);
        }
    }

    /// <summary>Moves ciphertext, alerts included, to the socket's writer; flushing is the caller's.</summary>
    public void Drain(IBufferWriter<byte> output)
    {
        lock (_lock)
        {
            if (!_isDisposed)
                DrainLocked(output);
        }
    }

    public void Dispose()
    {
        lock (_lock)
        {
            _isDisposed = true;
            _ssl.Dispose();
        }
    }

    /// <summary>Called back in the middle of <see cref="Advance"/>.</summary>
    internal int JudgeCaller()
    {
        List<byte[]> shown = CertificateMessage.Read(CallersMessage, isTls13: Version >= (int)TlsVersion.Tls13);
        CallersMessage = null;
        LibSsl.SSL_set_msg_callback(_ssl, null); // It would be called for every record.
        Verdict verdict = _context.Verifier!.CheckCaller(shown[0], shown[1..]);
        Caller = verdict.Accepted;
        Refusal = verdict.Refusal;
        return verdict.Refusal is { } refusal ? SslCallbacks.ErrorFor(refusal.Rule) : LibSsl.VerifyOk;
    }

    private HandshakeStep FinishHandshake()
    {
        if (_context.Verifier is null || Caller is not null)
            return HandshakeStep.Done;
        // Demanded, and yet none was judged: this must not happen, and must not let anybody in if it does.
        Break();
        return HandshakeStep.Failed;
    }

    private void DrainLocked(IBufferWriter<byte> output)
    {
        while (LibSsl.BIO_ctrl_pending(_output) > 0)
        {
            Span<byte> room = output.GetSpan();
            int count;
            fixed (byte* start = room)
                count = LibSsl.BIO_read(_output, start, room.Length);
            if (count <= 0)
                break;
            output.Advance(count);
        }
    }

    private void Break()
    {
        _isBroken = true;
        Error = OpenSslError.Take();
    }
}
