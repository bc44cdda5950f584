using System.ComponentModel;
using System.Globalization;

namespace Etcd.Networking;

/// <summary>Go's words for the alerts by which one side of a TLS connection tells the other what is wrong (RFC 8446 §6).</summary>
public static class TlsAlerts
{
    private static readonly Dictionary<int, string> s_words = new()
    {
        [10] = "unexpected message",
        [20] = "bad record MAC",
        [22] = "record overflow",
        [40] = "handshake failure",
        [42] = "bad certificate",
        [43] = "unsupported certificate",
        [44] = "revoked certificate",
        [45] = "expired certificate",
        [46] = "unknown certificate",
        [47] = "illegal parameter",
        [48] = "unknown certificate authority",
        [49] = "access denied",
        [50] = "error decoding message",
        [51] = "error decrypting message",
        [70] = "protocol version not supported",
        [71] = "insufficient security level",
        [80] = "internal error",
        [86] = "inappropriate fallback",
        [90] = "user canceled",
        [109] = "missing extension",
        [110] = "unsupported extension",
        [112] = "unrecognized name",
        [116] = "certificate required",
        [120] = "no application protocol",
    };

    /// <summary><c>remote error: tls: bad certificate</c>, as Go prints an alert that the other side sent.</summary>
    public static string FromRemote(int alert) => $"remote error: tls: {s_words.GetValueOrDefault(alert, $"alert({alert})")}";

    /// <summary>The alert behind a failure of a TLS connection, as <see cref="FromRemote"/> has it.</summary>
    /// <returns>Null if there was none.</returns>
    public static string? In(Exception problem)
    {
        const int ReasonMask = 0x7FFFFF, FirstAlert = 1000, LastAlert = FirstAlert + 255, CodeDigits = 8;
        for (Exception? cause = problem; cause is not null; cause = cause.InnerException)
        {
            if (AlertOfStatus(cause is Win32Exception windows ? windows.NativeErrorCode : cause.HResult) is { } alert)
                return FromRemote(alert);
            // error:0A00045C:SSL routines::tlsv13 alert certificate required
            int at = cause.Message.IndexOf("error:0A", StringComparison.Ordinal) + "error:".Length;
            if (at < "error:".Length || !uint.TryParse(cause.Message.AsSpan(at, Math.Min(CodeDigits, cause.Message.Length - at)), NumberStyles.HexNumber, CultureInfo.InvariantCulture, out uint code))
                continue;
            int reason = (int)(code & ReasonMask);
            if (reason is >= FirstAlert and <= LastAlert)
                return FromRemote(reason - FirstAlert);
        }
        return null;
    }

    /// <summary>Schannel and Secure Transport report an alert as a status code. Schannel uses one code for several alerts.</summary>
    private static int? AlertOfStatus(int status) => status switch
    {
        unchecked((int)0x80090326) or -9824 => 40, // SEC_E_ILLEGAL_MESSAGE, errSSLPeerHandshakeFail
        unchecked((int)0x80090327) or -9825 => 42, // SEC_E_CERT_UNKNOWN, errSSLPeerBadCert
        -9826 => 43, // errSSLPeerUnsupportedCert
        unchecked((int)0x80092010) or -9827 => 44, // CRYPT_E_REVOKED, errSSLPeerCertRevoked
        unchecked((int)0x80090328) or -9828 => 45, // SEC_E_CERT_EXPIRED, errSSLPeerCertExpired
        -9829 => 46, // errSSLPeerCertUnknown
        unchecked((int)0x80090325) or -9831 => 48, // SEC_E_UNTRUSTED_ROOT, errSSLPeerUnknownCA
        -9836 => 70, // errSSLPeerProtocolVersion
        _ => null,
    };
}
