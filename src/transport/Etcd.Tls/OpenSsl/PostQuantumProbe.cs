using System.Buffers;

namespace Etcd.Tls.OpenSsl;

/// <summary>Finds out whether a listener accepts the key exchange X25519MLKEM768, by beginning a handshake with it in memory.</summary>
/// <remarks>OpenSSL 3.5 prefers that group by default, so nothing here switches it on. The library's version does not prove that it is in
/// use: the machine's configuration may leave it out, and TLS 1.2 does not have it.</remarks>
internal static unsafe class PostQuantumProbe
{
    private const int SetGroups = 92, SetMinVersion = 123;

    public static bool IsAcceptedBy(ServerContext context)
    {
        if (MakeHello() is not { } hello)
            return false;
        using var session = new SslSession(context);
        session.Feed(new ReadOnlySequence<byte>(hello));
        return session.Advance() == HandshakeStep.NeedsInput;
    }

    /// <summary>A ClientHello of TLS 1.3 that offers no other group; null if the library lacks this one.</summary>
    private static byte[]? MakeHello()
    {
        using var context = new SslContextHandle(LibSsl.SSL_CTX_new_ex(0, 0, LibSsl.TLS_client_method()));
        fixed (byte* group = "X25519MLKEM768\0"u8)
        {
            if (context.IsInvalid || LibSsl.SSL_CTX_ctrl(context, SetGroups, 0, (nint)group) != 1)
            {
                LibSsl.ERR_clear_error();
                return null;
            }
        }
        _ = LibSsl.SSL_CTX_ctrl(context, SetMinVersion, (int)TlsVersion.Tls13, 0);
        using var ssl = new SslHandle(LibSsl.SSL_new(context));
        if (ssl.IsInvalid)
            return null;
        nint output = LibSsl.BIO_new(LibSsl.BIO_s_mem());
        LibSsl.SSL_set_bio(ssl, LibSsl.BIO_new(LibSsl.BIO_s_mem()), output); // The SSL owns both from here.
        _ = LibSsl.SSL_connect(ssl);
        LibSsl.ERR_clear_error();
        byte[] hello = new byte[LibSsl.BIO_ctrl_pending(output)];
        fixed (byte* start = hello)
            return LibSsl.BIO_read(output, start, hello.Length) > 0 ? hello : null;
    }
}
