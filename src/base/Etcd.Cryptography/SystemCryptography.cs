using System.Runtime.Versioning;
using Etcd.Foundation.Platform;

namespace Etcd.Cryptography;

/// <summary>What an operating system's cryptography can do through .NET: OpenSSL on Linux, Schannel on Windows, and Secure Transport on
/// macOS.</summary>
/// <param name="Name">For messages.</param>
public sealed record SystemCryptography(string Name)
{
    /// <summary>Windows Server 2022. Windows 11 has higher numbers, and Windows 10 lower ones.</summary>
    private const int FirstWindowsBuildWithTls13 = 20348;

    public static SystemCryptography Linux { get; } = new("Linux") { UsesOpenSsl = true, ChoosesCipherSuites = true, HasTls13 = true };

    public static SystemCryptography MacOS { get; } = new("macOS") { ChoosesCipherSuites = true, KeyStorage = TlsKeyStorage.Keychain };

    /// <summary>With <see cref="Os.PortableVariable"/>, Linux has the limits of macOS.</summary>
    public static SystemCryptography Current { get; } =
        Os.IsLinux ? Linux
        : OperatingSystem.IsWindows() ? Windows(Environment.OSVersion.Version.Build)
        : OperatingSystem.IsMacOS() || OperatingSystem.IsLinux() ? MacOS
        : new("this system");

    /// <summary>Ed25519, and listeners that send alerts, need OpenSSL. <see cref="OpenSslLibrary"/> says whether it is installed.</summary>
    [SupportedOSPlatformGuard("linux")]
    public bool UsesOpenSsl { get; private init; }

    /// <summary>Whether a program can choose its cipher suites.</summary>
    [UnsupportedOSPlatformGuard("windows")]
    public bool ChoosesCipherSuites { get; private init; }

    /// <summary>Whether a server can offer TLS 1.3.</summary>
    public bool HasTls13 { get; private init; }

    public TlsKeyStorage KeyStorage { get; private init; }

    /// <summary>Schannel takes only the first certificate, and builds the rest of the chain from the system's stores.</summary>
    public bool SendsChainAsGiven => KeyStorage != TlsKeyStorage.KeyStore;

    /// <summary>The reason to give where <see cref="Ed25519Key.IsSupported"/> is false.</summary>
    public string Ed25519Problem => UsesOpenSsl
        ? "Ed25519 needs Linux with OpenSSL 1.1.1 or later, and a FIPS mode may forbid it"
        : $"Ed25519 is not available on {Name}";

    /// <summary>As <see cref="Ed25519Problem"/>, for a key whose type the user can choose.</summary>
    public string Ed25519KeyProblem => UsesOpenSsl ? Ed25519Problem : $"{Ed25519Problem}; use an ECDSA or RSA key, or run this on Linux";

    /// <summary>How to get Ed25519 where no other type of key will do.</summary>
    public string Ed25519Fix => UsesOpenSsl ? "use an OpenSSL that allows Ed25519" : "use Linux";

    public static SystemCryptography Windows(int build)
    {
        bool hasTls13 = build >= FirstWindowsBuildWithTls13;
        return new(hasTls13 ? "Windows" : $"Windows build {build}") { HasTls13 = hasTls13, KeyStorage = TlsKeyStorage.KeyStore };
    }
}

/// <summary>Where a system's TLS needs a private key to be.</summary>
public enum TlsKeyStorage
{
    /// <summary>In the memory of the process.</summary>
    Memory,

    /// <summary>In a temporary keychain file, which .NET creates when it attaches the key to a certificate.</summary>
    Keychain,

    /// <summary>In a file of the system's key store. Schannel signs in another process, so it rejects keys in memory.</summary>
    KeyStore,
}
