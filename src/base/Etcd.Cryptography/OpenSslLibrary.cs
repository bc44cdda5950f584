using System.Runtime.InteropServices;
using System.Security.Cryptography;

namespace Etcd.Cryptography;

/// <summary>The OpenSSL of this machine. On Linux the framework needs it for every certificate, key, hash and random number, and ends the process
/// where there is none. What works without TLS uses <see cref="Digest"/> and <see cref="SecureRandom"/>; what cannot asks here first.</summary>
public static partial class OpenSslLibrary
{
    internal const string Crypto3 = "libcrypto.so.3";

    /// <summary>In an import of this assembly, this name stands for the libcrypto that the framework has loaded, of whatever version.
    /// </summary>
    internal const string Crypto = "libcrypto-of-the-framework";

    private static readonly Lazy<nint> s_crypto3 =
        new(static () => SystemCryptography.Current.UsesOpenSsl && NativeLibrary.TryLoad(Crypto3, out nint library) ? library : 0);

    private static readonly Lazy<bool> s_hasCrypto = new(LoadCrypto);

    private static readonly Lazy<int> s_securityLevel = new(ReadSecurityLevel);

    private static readonly Lazy<bool> s_acceptsLongChains = new(WatchNewContexts);

    private static nint s_controlContext;

    /// <summary>The message for a machine on which <see cref="IsPresent"/> is false.</summary>
    public static string Problem => HasOnlyVersion4
        ? $"this machine has only OpenSSL 4 (libssl.so.4), which .NET {Environment.Version} cannot use; the packages' newer .NET can"
        : "OpenSSL (libssl) is missing on this machine, or older than 1.1.1";

    /// <summary>The package <c>openssl</c> may bring version 4, so this names those of version 3.</summary>
    public static string Fix => HasOnlyVersion4
        ? "install libssl.so.3 beside it: apt-get install libssl3t64, dnf install 'libssl.so.3()(64bit)' or apk add so:libssl.so.3; "
            + "or run the container image, which has it"
        : "install libssl.so.3 with apt-get install libssl3, dnf install 'libssl.so.3()(64bit)' or apk add so:libssl.so.3; "
            + "it is needed for TLS and certificates";

    /// <summary>This cipher is supported wherever the library is.</summary>
    public static bool IsPresent => !SystemCryptography.Current.UsesOpenSsl || AesCcm.IsSupported;

    /// <summary>The loaded library's major and minor version, such as 3.5; null if there is none.</summary>
    public static Version? Version => SystemCryptography.Current.UsesOpenSsl && IsPresent && SafeEvpPKeyHandle.OpenSslVersion is var number
        ? new Version((int)(number >> 28), (int)(number >> 20) & 0xFF)
        : null;

    /// <summary>What the machine demands of keys in TLS: 2 is 112 bits, 3 is 128, and 4 is 192. 0 without OpenSSL.</summary>
    public static int SecurityLevel => s_securityLevel.Value;

    private static bool HasOnlyVersion4 => !IsPresent && NativeLibrary.TryLoad("libssl.so.4", out _);

    /// <summary>Whether the functions of <see cref="Crypto3"/> can be called directly.</summary>
    internal static bool HasCrypto3 => s_crypto3.Value != 0;

    /// <summary>Whether the functions of <see cref="Crypto"/> can be called. Ask before the first call.</summary>
    internal static bool HasCrypto => s_hasCrypto.Value;

    /// <summary>Lets all later TLS of this process read a chain of 256 KiB, as Go does. OpenSSL's own limit is 100 KiB.</summary>
    public static void AcceptLongChains() => _ = s_acceptsLongChains.Value;

    /// <returns>The address of a function of <see cref="Crypto3"/>; 0 if either is missing.</returns>
    internal static nint FindFunction(string name) =>
        HasCrypto3 && NativeLibrary.TryGetExport(s_crypto3.Value, name, out nint address) ? address : 0;

    [LibraryImport(Crypto)]
    internal static partial int X509_up_ref(nint certificate);

    [LibraryImport(Crypto)]
    internal static partial void X509_free(nint certificate);

    /// <summary>Loads a library of the version that the framework uses.</summary>
    private static bool TryLoad(string name, out nint library)
    {
        library = 0;
        return Version is { } version && NativeLibrary.TryLoad($"{name}.so.{version.ToString(version.Major == 1 ? 2 : 1)}", out library);
    }

    private static unsafe int ReadSecurityLevel()
    {
        if (!TryLoad("libssl", out nint library))
            return 0;
        // The signatures are those of the manual pages. A new context has the machine's configuration.
        nint method = ((delegate* unmanaged<nint>)NativeLibrary.GetExport(library, "TLS_method"))();
        nint context = ((delegate* unmanaged<nint, nint>)NativeLibrary.GetExport(library, "SSL_CTX_new"))(method);
        if (context == 0)
            return 0;
        int level = ((delegate* unmanaged<nint, int>)NativeLibrary.GetExport(library, "SSL_CTX_get_security_level"))(context);
        ((delegate* unmanaged<nint, void>)NativeLibrary.GetExport(library, "SSL_CTX_free"))(context);
        return level;
    }

    /// <summary>The framework has no setting for that limit, but OpenSSL reports each new context to those who keep data in one.</summary>
    private static unsafe bool WatchNewContexts()
    {
        const int ContextClass = 1; // CRYPTO_EX_INDEX_SSL_CTX
        if (!TryLoad("libssl", out nint ssl) || !TryLoad("libcrypto", out nint crypto))
            return false;
        s_controlContext = NativeLibrary.GetExport(ssl, "SSL_CTX_ctrl");
        var register =
            (delegate* unmanaged<int, nint, nint, void*, nint, nint, int>)NativeLibrary.GetExport(crypto, "CRYPTO_get_ex_new_index");
        return register(ContextClass, 0, 0, (delegate* unmanaged<nint, void>)&RaiseChainLimit, 0, 0) >= 0;
    }

    /// <summary>OpenSSL passes five more arguments, which C lets a function ignore.</summary>
    [UnmanagedCallersOnly]
    private static unsafe void RaiseChainLimit(nint context)
    {
        const int SetMaxCertList = 51, GosLimit = 256 << 10;
        ((delegate* unmanaged<nint, int, nint, nint, nint>)s_controlContext)(context, SetMaxCertList, GosLimit, 0);
    }

    private static bool LoadCrypto()
    {
        if (!TryLoad("libcrypto", out nint library))
            return false;
        NativeLibrary.SetDllImportResolver(typeof(OpenSslLibrary).Assembly, (name, _, _) => name == Crypto ? library : 0);
        return true;
    }
}
