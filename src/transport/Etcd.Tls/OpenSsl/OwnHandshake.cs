using System.Buffers;
using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography;

namespace Etcd.Tls.OpenSsl;

/// <summary>A handshake of this process with itself, in memory. Listeners set their own rules, but dialling follows the machine's OpenSSL
/// configuration, which may leave the two nothing in common.</summary>
internal sealed class OwnHandshake(SslSession server) : Stream
{
    private readonly ArrayBufferWriter<byte> _output = new();
    private int _read;

    public override bool CanRead => true;

    public override bool CanWrite => true;

    public override bool CanSeek => false;

    public override long Length => throw new NotSupportedException();

    public override long Position { get => throw new NotSupportedException(); set => throw new NotSupportedException(); }

    /// <returns>Why it fails; null if it succeeds.</returns>
    public static string? Try(ServerContext context, SslClientAuthenticationOptions options)
    {
        using var server = new SslSession(context);
        using var client = new SslStream(new OwnHandshake(server));
        try
        {
            client.AuthenticateAsClient(options);
            return null;
        }
        catch (Exception failure)
            when (failure is AuthenticationException or IOException or CryptographicException or NotSupportedException)
        {
            return server.Error.Text is [_, ..] ofServer ? ofServer : failure.GetBaseException().Message;
        }
    }

    public override void Write(byte[] buffer, int offset, int count)
    {
        server.Feed(new ReadOnlySequence<byte>(buffer, offset, count));
        server.Advance();
        server.Drain(_output);
    }

    public override int Read(byte[] buffer, int offset, int count)
    {
        int taken = Math.Min(count, _output.WrittenCount - _read);
        _output.WrittenSpan.Slice(_read, taken).CopyTo(buffer.AsSpan(offset));
        _read += taken;
        return taken;
    }

    public override void Flush()
    {
    }

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();
}
