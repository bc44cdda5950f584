using System.Buffers.Binary;
using System.Net.Security;
using Etcd.Cryptography;

namespace Etcd.Doctor.Reading;

/// <summary>Offers a server only weak cipher suites of TLS 1.2, and reads its choice. The handshake goes no further.</summary>
/// <remarks>The ClientHello (RFC 5246 §7.4.1.2) is written here because OpenSSL 3 cannot offer RC4 and 3DES.</remarks>
internal static class WeakSuiteOffer
{
    private const byte Alert = 21, Handshake = 22, ClientHello = 1, ServerHello = 2;
    private const byte HandshakeFailure = 40, ProtocolVersion = 70, InsufficientSecurity = 71;

    /// <summary>Those that Etcd.Tls calls weak.</summary>
    private static readonly TlsCipherSuite[] s_weak =
    [
        TlsCipherSuite.TLS_ECDHE_ECDSA_WITH_RC4_128_SHA, TlsCipherSuite.TLS_ECDHE_RSA_WITH_RC4_128_SHA,
        TlsCipherSuite.TLS_RSA_WITH_RC4_128_SHA,
        TlsCipherSuite.TLS_ECDHE_RSA_WITH_3DES_EDE_CBC_SHA, TlsCipherSuite.TLS_RSA_WITH_3DES_EDE_CBC_SHA,
        TlsCipherSuite.TLS_RSA_WITH_AES_128_CBC_SHA, TlsCipherSuite.TLS_RSA_WITH_AES_256_CBC_SHA,
        TlsCipherSuite.TLS_RSA_WITH_AES_128_CBC_SHA256,
        TlsCipherSuite.TLS_RSA_WITH_AES_128_GCM_SHA256, TlsCipherSuite.TLS_RSA_WITH_AES_256_GCM_SHA384,
        TlsCipherSuite.TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA256, TlsCipherSuite.TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA256,
    ];

    /// <returns>The chosen suite; empty if the server takes none; null if its response means neither.</returns>
    public static async Task<string?> MakeAsync(Stream server, CancellationToken cancellationToken)
    {
        await server.WriteAsync(Hello(), cancellationToken);
        byte[] head = new byte[5];
        await server.ReadExactlyAsync(head, cancellationToken);
        byte[] record = new byte[BinaryPrimitives.ReadUInt16BigEndian(head.AsSpan(3))];
        await server.ReadExactlyAsync(record, cancellationToken);
        if (head[0] == Alert)
            return record is [_, HandshakeFailure or ProtocolVersion or InsufficientSecurity] ? "" : null;
        // The suite follows the type, length, version, random bytes and session ID.
        const int SessionId = 1 + 3 + 2 + 32;
        if (head[0] != Handshake || record.Length <= SessionId || record[0] != ServerHello
            || record.Length < SessionId + record[SessionId] + 3)
            return null;
        var chosen = (TlsCipherSuite)BinaryPrimitives.ReadUInt16BigEndian(record.AsSpan(SessionId + 1 + record[SessionId]));
        return s_weak.Contains(chosen) ? chosen.ToString() : null;
    }

    private static byte[] Hello()
    {
        byte[] extensions =
        [
            0, 10, .. Sized(Sized([0, 29, 0, 23, 0, 24, 0, 25])), // Groups: X25519, P-256, P-384, P-521.
            0, 11, .. Sized([1, 0]), // Points are not compressed.
            0, 13, .. Sized(Sized([4, 3, 5, 3, 6, 3, 8, 7, 8, 4, 4, 1, 5, 1])), // Signatures: ECDSA, Ed25519, RSA-PSS, RSA.
        ];
        byte[] suites = [.. s_weak.SelectMany(static suite => new[] { (byte)((int)suite >> 8), (byte)suite })];
        // TLS 1.2, no session, no compression.
        byte[] hello = [3, 3, .. SecureRandom.GetBytes(32), 0, .. Sized(suites), 1, 0, .. Sized(extensions)];
        return [Handshake, 3, 1, .. Sized([ClientHello, 0, .. Sized(hello)])];
    }

    private static byte[] Sized(byte[] bytes) => [(byte)(bytes.Length >> 8), (byte)bytes.Length, .. bytes];
}
