using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using Certificates.Generating;
using Etcd.TestKit;
using static Certificates.Probing.OpenSsl;

namespace Certificates.Probing;

/// <summary>The other end of a connection: it shows the certificates that it is given, accepts any, and records them. It blocks.</summary>
internal sealed unsafe class TlsProbe : IDisposable
{
    private const int SetMode = 33, SetMostChainBytes = 51, GiveChainCertificate = 89, SetGroups = 92, SetMaxVersion = 124;
    private const int NoAutoChain = 8, Tls12 = 0x303, VerifyPeer = 1, WantsRead = 2;

    private static readonly nint s_context = NewContext();

    private readonly Socket _socket;
    private readonly nint _ssl = SSL_new(s_context);
    private readonly bool _isServer;

    private TlsProbe(Socket socket, bool isServer, Material material, IReadOnlyList<Issued> shown, bool speaksHttp2)
    {
        (_socket, _isServer) = (socket, isServer);
        (socket.NoDelay, socket.ReceiveTimeout) = (true, 1000);
        Require(SSL_set_fd(_ssl, (int)socket.Handle));
        Require(SSL_set_num_tickets(_ssl, 0));
        SSL_set_verify(_ssl, VerifyPeer, 0);
        if (material.Plan.IsTls12)
            Require(SSL_ctrl(_ssl, SetMaxVersion, Tls12, 0));
        if (speaksHttp2)
            _ = SSL_set_alpn_protos(_ssl, "\u0002h2"u8, 3);
        IsOpen = TryShow(shown, material.Key) && Repeat(() => isServer ? SSL_accept(_ssl) : SSL_connect(_ssl)) > 0;
    }

    /// <summary>Whether this end has finished the handshake. The other end may still reject it.</summary>
    public bool IsOpen { get; }

    /// <summary>What the other end has sent, in its order.</summary>
    public IEnumerable<byte[]> Chain
    {
        get
        {
            nint leaf = SSL_get0_peer_certificate(_ssl), rest = SSL_get_peer_cert_chain(_ssl);
            // Only a client finds the leaf in the list.
            return leaf == 0 ? [] : [.. Enumerable.Range(0, OPENSSL_sk_num(rest)).Select(index => OPENSSL_sk_value(rest, index))
                .Skip(_isServer ? 0 : 1).Prepend(leaf).Select(WriteCertificate)];
        }
    }

    public static TlsProbe Dial(int port, Material material, IReadOnlyList<Issued> shown, bool speaksHttp2 = false)
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        socket.Connect(IPAddress.Loopback, port);
        return new TlsProbe(socket, isServer: false, material, shown, speaksHttp2);
    }

    public static TlsProbe Serve(Socket accepted, Material material) =>
        new(accepted, isServer: true, material, material.Sent, speaksHttp2: false);

    public bool TryWrite(byte[] bytes) => IsOpen && Repeat(() => SSL_write(_ssl, bytes, bytes.Length)) > 0;

    /// <returns>Null if the connection ends first.</returns>
    public byte[]? Read(int count)
    {
        byte[] bytes = new byte[count];
        for (int at = 0, read; at < count; at += read)
        {
            read = IsOpen ? Repeat(() => SSL_read(_ssl, bytes.AsSpan(at), count - at)) : 0;
            if (read <= 0)
                return null;
        }
        return bytes;
    }

    public void Dispose()
    {
        SSL_free(_ssl);
        _socket.Dispose();
    }

    private static nint NewContext()
    {
        nint context = SSL_CTX_new(TLS_method());
        SSL_CTX_set_security_level(context, 0);
        Require(SSL_CTX_ctrl(context, SetMode, NoAutoChain, null));
        Require(SSL_CTX_ctrl(context, SetMostChainBytes, 1 << 20, null));
        // TLS 1.2 lets OpenSSL use only certificates on these curves.
        Require(SSL_CTX_ctrl(context, SetGroups, 0, "X25519:P-256:P-384:P-521:P-224:secp256k1"));
        SSL_CTX_set_cert_verify_callback(context, &AcceptAny, 0);
        SSL_CTX_set_alpn_select_cb(context, &SelectFirst, 0);
        return context;
    }

#pragma warning disable IDE0060 // C decides what parameters there are.
    [UnmanagedCallersOnly]
    private static int AcceptAny(nint store, nint argument) => 1;

    [UnmanagedCallersOnly]
    private static int SelectFirst(nint ssl, byte** chosen, byte* length, byte* offered, uint offeredLength, nint argument)
    {
        *chosen = offered + 1;
        *length = offered[0];
        return 0;
    }
#pragma warning restore IDE0060

    /// <returns>False if OpenSSL cannot read a certificate, or the first one is not the key's.</returns>
    private bool TryShow(IReadOnlyList<Issued> shown, Key key)
    {
        foreach ((int index, Issued one) in shown.Index())
        {
            nint certificate = ReadCertificate(one.Bytes);
            bool isTaken = certificate != 0 && (index == 0
                ? SSL_use_certificate(_ssl, certificate) == 1 && SSL_use_PrivateKey(_ssl, key.Handle) == 1
                : SSL_ctrl(_ssl, GiveChainCertificate, 1, certificate) == 1);
            X509_free(certificate);
            if (!isTaken)
                return false;
        }
        return true;
    }

    /// <summary>Repeats a call that a signal or the socket's timeout has ended.</summary>
    private int Repeat(Func<int> call)
    {
        for (var waited = Stopwatch.StartNew(); waited.Elapsed < Wait.Limit;)
        {
            ERR_clear_error();
            int result = call();
            bool isOver = result > 0 || SSL_get_error(_ssl, result) != WantsRead;
            ERR_clear_error(); // .NET reads the same queue.
            if (isOver)
                return result;
        }
        throw new TimeoutException("the other end neither responds nor closes the connection");
    }
}
