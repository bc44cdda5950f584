using System.Runtime.InteropServices;

namespace Etcd.Tls.OpenSsl;

/// <summary>OpenSSL 3's interface to and from the providers of its algorithms (manual pages provider(7), OSSL_PROVIDER(3)).</summary>
internal static unsafe partial class LibProvider
{
    /// <summary>Operation and function numbers of openssl/core_dispatch.h.</summary>
    public const int DecoderOperation = 21, Teardown = 1024, QueryOperation = 1027;

    private const string Crypto = "libcrypto.so.3";

    /// <summary>An entry of a provider's table of functions; one with number 0 ends it.</summary>
    [StructLayout(LayoutKind.Sequential)]
    public struct Dispatch
    {
        public int Function;
        public void* Address;
    }

    /// <summary>An entry of a list of algorithms; one without a name ends it.</summary>
    [StructLayout(LayoutKind.Sequential)]
    public struct Algorithm
    {
        public byte* Names;
        public byte* Properties;
        public void* Implementation;
        public byte* Description;
    }

    [LibraryImport(Crypto)]
    public static partial nuint OpenSSL_version_num();

    [LibraryImport(Crypto)]
    public static partial nint OSSL_LIB_CTX_new();

    [LibraryImport(Crypto, StringMarshalling = StringMarshalling.Utf8)]
    public static partial int OSSL_PROVIDER_add_builtin(nint library, string name, delegate* unmanaged<nint, Dispatch*, Dispatch**, nint*, int> initialize);

    [LibraryImport(Crypto, StringMarshalling = StringMarshalling.Utf8)]
    public static partial nint OSSL_PROVIDER_load(nint library, string name);

    [LibraryImport(Crypto)]
    public static partial int OSSL_PROVIDER_do_all(nint library, delegate* unmanaged<nint, nint, int> visit, nint argument);

    [LibraryImport(Crypto)]
    public static partial byte* OSSL_PROVIDER_get0_name(nint provider);

    [LibraryImport(Crypto)]
    public static partial nint OSSL_PROVIDER_get0_provider_ctx(nint provider);

    [LibraryImport(Crypto)]
    public static partial Dispatch* OSSL_PROVIDER_get0_dispatch(nint provider);

    [LibraryImport(Crypto)]
    public static partial Algorithm* OSSL_PROVIDER_query_operation(nint provider, int operation, int* noCache);

    [LibraryImport(Crypto)]
    public static partial int EVP_default_properties_is_fips_enabled(nint library);
}
