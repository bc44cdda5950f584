namespace Etcd.Tls.OpenSsl;

/// <summary>The handshake message in which a caller sends its certificates (RFC 5246 §7.4.2, RFC 8446 §4.4.2).</summary>
/// <remarks><code>
/// TLS 1.2: type, length(3),             length(3), { length(3), certificate } …
/// TLS 1.3: type, length(3), context(1), length(3), { length(3), certificate, extensions(2) } …
/// </code>
/// The numbers are the bytes of a length.</remarks>
internal static class CertificateMessage
{
    public const byte Type = 11;

    /// <returns>The certificates in their order, byte for byte.</returns>
    /// <exception cref="ArgumentOutOfRangeException">A length is wrong. OpenSSL has checked them before.</exception>
    public static List<byte[]> Read(ReadOnlySpan<byte> message, bool isTls13)
    {
        message = message[1..];
        ReadOnlySpan<byte> body = Take(ref message, 3);
        if (isTls13)
            Take(ref body, 1);
        var certificates = new List<byte[]>();
        for (ReadOnlySpan<byte> list = Take(ref body, 3); !list.IsEmpty;)
        {
            certificates.Add(Take(ref list, 3).ToArray());
            if (isTls13)
                Take(ref list, 2);
        }
        return certificates;
    }

    private static ReadOnlySpan<byte> Take(scoped ref ReadOnlySpan<byte> rest, int lengthBytes)
    {
        int length = 0;
        foreach (byte part in rest[..lengthBytes])
            length = (length << 8) | part;
        ReadOnlySpan<byte> value = rest.Slice(lengthBytes, length);
        rest = rest[(lengthBytes + length)..];
        return value;
    }
}
