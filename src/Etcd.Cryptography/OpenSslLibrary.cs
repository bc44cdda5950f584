using System.Security.Cryptography;

namespace Etcd.Cryptography;

/// <summary>The OpenSSL of this machine. On Linux the framework needs it for every certificate, key, hash and random number, and ends the process
/// where there is none. What works without TLS uses <see cref="Digest"/> and <see cref="SecureRandom"/>; what cannot asks here first.</summary>
public static class OpenSslLibrary
{
    public const string Problem = "OpenSSL (libssl) is missing on this machine, or older than 1.1.1";

    public const string Cure = "install it with apt-get install openssl, dnf install openssl-libs or apk add openssl; it is needed for TLS and certificates";

    /// <summary>This cipher is supported wherever the library is.</summary>
    public static bool IsPresent => !OperatingSystem.IsLinux() || AesCcm.IsSupported;
}
