using System.Runtime.InteropServices;
using System.Text;

namespace Etcd.Tls.OpenSsl;

#pragma warning disable IDE0060 // C decides what parameters there are.

/// <summary>What OpenSSL asks in the middle of a handshake.</summary>
/// <remarks>It asks on the thread that called it, so the session that is being worked on is known to that thread; no pointer to a managed
/// object is ever handed out. An exception must not leave a callback: it would end the process.</remarks>
internal static unsafe class SslCallbacks
{
    [ThreadStatic]
    private static SslSession? t_current;

    private static ReadOnlySpan<byte> Http2 => "h2"u8;

    private static ReadOnlySpan<byte> Http11 => "http/1.1"u8;

    /// <summary>The session whose callbacks run on this thread now.</summary>
    public static SslSession? Current
    {
        get => t_current;
        set => t_current = value;
    }

    /// <summary>ALPN: h2 if both sides can, else HTTP/1.1; a client that offers neither is told so.</summary>
    [UnmanagedCallersOnly]
    public static int SelectProtocol(nint ssl, byte** chosen, byte* chosenLength, byte* offered, uint offeredLength, nint argument)
    {
        // One byte of length, then the name, and so on.
        uint http11 = uint.MaxValue;
        bool offersHttp2 = false;
        var others = new List<string>();
        for (uint at = 0; at < offeredLength;)
        {
            uint length = offered[at++];
            if (at + length > offeredLength)
                break;
            var name = new ReadOnlySpan<byte>(offered + at, (int)length);
            if (name.SequenceEqual(Http2) && t_current!.SpeaksHttp2)
                return Choose(chosen, chosenLength, offered + at, length);
            if (name.SequenceEqual(Http2))
                offersHttp2 = true;
            else if (name.SequenceEqual(Http11))
                http11 = at;
            else
                others.Add(Encoding.UTF8.GetString(name));
            at += length;
        }
        if (http11 != uint.MaxValue)
            return Choose(chosen, chosenLength, offered + http11, (uint)Http11.Length);
        if (offersHttp2)
            return LibSsl.AlpnNone; // Nothing is agreed on, so the client falls back to HTTP/1.1.
        t_current!.RefusedProtocols = others;
        return LibSsl.AlpnAlertFatal;
    }

    /// <summary>Keeps the client's Certificate message. What OpenSSL has parsed would be written anew, with its faults repaired.</summary>
    [UnmanagedCallersOnly]
    public static void SeeMessage(int isSent, int version, int contentType, byte* message, nuint length, nint ssl, nint argument)
    {
        const int Handshake = 22;
        if (isSent == 0 && contentType == Handshake && length > 0 && message[0] == CertificateMessage.Type && t_current is { } session)
            session.CallersMessage = new ReadOnlySpan<byte>(message, (int)length).ToArray();
    }

    /// <summary>Replaces OpenSSL's own verification of the client's certificate.</summary>
    /// <returns>1 to accept; the error that is set decides which alert goes out.</returns>
    [UnmanagedCallersOnly]
    public static int Verify(nint store, nint argument)
    {
        try
        {
            int error = t_current!.JudgeCaller();
            LibSsl.X509_STORE_CTX_set_error(store, error);
            return error == LibSsl.VerifyOk ? 1 : 0;
        }
        catch (Exception broken)
        {
            t_current!.Failure = broken;
            LibSsl.X509_STORE_CTX_set_error(store, LibSsl.VerifyRejected);
            return 0;
        }
    }

    /// <summary>Which alert fits a refusal.</summary>
    public static int ErrorFor(TlsRule rule) => rule switch
    {
        TlsRule.UnknownAuthority => LibSsl.VerifyUnknownIssuer,
        TlsRule.Expired or TlsRule.NotYetValid => LibSsl.VerifyExpired,
        TlsRule.Revoked => LibSsl.VerifyRevoked,
        _ => LibSsl.VerifyRejected,
    };

    private static int Choose(byte** chosen, byte* chosenLength, byte* name, uint length)
    {
        *chosen = name;
        *chosenLength = (byte)length;
        return LibSsl.AlpnOk;
    }
}
