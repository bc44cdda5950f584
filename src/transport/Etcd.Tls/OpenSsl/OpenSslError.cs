using System.Runtime.InteropServices;

namespace Etcd.Tls.OpenSsl;

/// <summary>One entry of OpenSSL's error queue.</summary>
/// <param name="Reason">A number from <c>sslerr.h</c>; 1000 plus the alert for an alert that the other side sent.</param>
/// <param name="Text">OpenSSL's words.</param>
internal readonly record struct OpenSslError(int Reason, string Text)
{
    public const int NoCertificate = 199, UnsupportedProtocol = 258, VersionTooLow = 396, NoSharedCipher = 193, NoSharedSignature = 118,
        NoApplicationProtocol = 235, VerifyFailed = 134, WrongVersionNumber = 267, HttpRequest = 156;

    private const int ReasonMask = 0x7FFFFF, FirstAlert = 1000;

    /// <summary>The alert that the other side sent; null if this error is our own.</summary>
    public int? RemoteAlert => Reason is >= FirstAlert and < FirstAlert + 256 ? Reason - FirstAlert : null;

    /// <summary>The first error of this thread; empties the queue.</summary>
    public static OpenSslError Take()
    {
        nuint code = LibSsl.ERR_get_error();
        LibSsl.ERR_clear_error();
        if (code == 0)
            return new OpenSslError(0, "unexpected end of the connection");
        string text = Marshal.PtrToStringUTF8(LibSsl.ERR_reason_error_string(code)) ?? "unknown error";
        return new OpenSslError((int)code & ReasonMask, text);
    }
}
