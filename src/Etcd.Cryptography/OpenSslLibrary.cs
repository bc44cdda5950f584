using System.Runtime.InteropServices;
using System.Security.Cryptography;

namespace Etcd.Cryptography;

/// <summary>The OpenSSL of this machine. On Linux the framework needs it for every certificate, key, hash and random number, and ends the process
/// where there is none. What works without TLS uses <see cref="Digest"/> and <see cref="SecureRandom"/>; what cannot asks here first.</summary>
public static class OpenSslLibrary
{
    public const string Problem = "OpenSSL (libssl) is missing on this machine, or older than 1.1.1";

    public const string Cure = "install it with apt-get install openssl, dnf install openssl-libs or apk add openssl; it is needed for TLS and certificates";

    internal const string Crypto3 = "libcrypto.so.3";

    /// <summary>In an import, this name stands for the libcrypto that the framework has loaded, of whatever version.</summary>
    internal const string Crypto = "libcrypto-of-the-framework";

    private static readonly Lazy<nint> s_crypto3 =
        new(static () => SystemCryptography.Current.UsesOpenSsl && NativeLibrary.TryLoad(Crypto3, out nint library) ? library : 0);

    private static readonly Lazy<bool> s_hasCrypto = new(LoadCrypto);

    /// <summary>This cipher is supported wherever the library is.</summary>
    public static bool IsPresent => !SystemCryptography.Current.UsesOpenSsl || AesCcm.IsSupported;

    /// <summary>The loaded library's major and minor version, such as 3.5; null if there is none.</summary>
    public static Version? Version => SystemCryptography.Current.UsesOpenSsl && IsPresent && SafeEvpPKeyHandle.OpenSslVersion is var number
        ? new Version((int)(number >> 28), (int)(number >> 20) & 0xFF)
        : null;

    /// <summary>Whether the functions of <see cref="Crypto3"/> can be called directly.</summary>
    internal static bool HasCrypto3 => s_crypto3.Value != 0;

    /// <summary>Whether the functions of <see cref="Crypto"/> can be called. Ask before the first call.</summary>
    internal static bool HasCrypto => s_hasCrypto.Value;

    /// <returns>The address of a function of <see cref="Crypto3"/>; 0 if either is missing.</returns>
    internal static nint FindFunction(string name) =>
        HasCrypto3 && NativeLibrary.TryGetExport(s_crypto3.Value, name, out nint address) ? address : 0;

    private static bool LoadCrypto()
    {
        if (Version is not { } version
            || !NativeLibrary.TryLoad($"libcrypto.so.{version.ToString(version.Major == 1 ? 2 : 1)}", out nint library))
        {
            return false;
        }
        NativeLibrary.SetDllImportResolver(typeof(OpenSslLibrary).Assembly, (name, _, _) => name == Crypto ? library : 0);
        return true;
    }
}
