using System.Runtime.InteropServices;
using System.Text;
using static Etcd.Tls.OpenSsl.LibProvider;

namespace Etcd.Tls.OpenSsl;

/// <summary>The library context (<c>OSSL_LIB_CTX</c>) that handshakes take their algorithms from.</summary>
/// <remarks>To read the key in a certificate, OpenSSL 3.0 and 3.1 ask every decoder they have, for every certificate of every handshake: with
/// client certificates that is a quarter of a new connection's CPU. There the context has one provider that is OpenSSL's own but for the list of
/// decoders, which names those for keys of certificates. Later versions remember which decoder was right.
/// A machine that is set up to use other providers (FIPS, tokens) keeps the usual context.</remarks>
internal static unsafe class HandshakeLibrary
{
    private const string Name = "etcd-handshake";
    private const nuint Version32 = 0x30200000;

    private static nint s_default;
    private static Algorithm* s_decoders;
    private static int s_others;

    /// <summary>0: the process's own.</summary>
    public static nint Context { get; } = OpenSSL_version_num() < Version32 ? Create() : 0;

    private static nint Create()
    {
        _ = OSSL_PROVIDER_do_all(0, &CountOthers, 0);
        if (s_others > 0 || EVP_default_properties_is_fips_enabled(0) != 0)
            return 0;
        // Only after that test, because this gives the whole process algorithms that a FIPS configuration leaves out.
        s_default = OSSL_PROVIDER_load(0, "default");
        if (s_default == 0)
            return 0;
        s_decoders = KeepKeysOfCertificates();
        nint library = OSSL_LIB_CTX_new();
        bool isReady = library != 0 && OSSL_PROVIDER_add_builtin(library, Name, &Initialize) == 1 && OSSL_PROVIDER_load(library, Name) != 0;
        return isReady ? library : 0; // One that is not is never asked for anything.
    }

    [UnmanagedCallersOnly]
    private static int CountOthers(nint provider, nint argument)
    {
        string name = Marshal.PtrToStringUTF8((nint)OSSL_PROVIDER_get0_name(provider)) ?? "";
        if (name is not ("default" or "base" or "legacy"))
            s_others++;
        return 1;
    }

    /// <summary>Copies the list of decoders without those for private keys, parameters and keys that no certificate of a TLS client has.</summary>
    private static Algorithm* KeepKeysOfCertificates()
    {
        int ignored, count = 0;
        Algorithm* all = OSSL_PROVIDER_query_operation(s_default, DecoderOperation, &ignored);
        while (all[count].Names != null)
            count++;
        var kept = (Algorithm*)NativeMemory.AllocZeroed((nuint)count + 1, (nuint)sizeof(Algorithm)); // As long as the process lives.
        int next = 0;
        for (int i = 0; i < count; i++)
        {
            if (IsNeeded(Text(all[i].Names), Text(all[i].Properties)))
                kept[next++] = all[i];
        }
        return kept;
    }

    /// <param name="names">One or several, with colons between them.</param>
    private static bool IsNeeded(string names, string properties) =>
        names.Split(':')[0] is "RSA" or "RSA-PSS" or "EC" or "ED25519" or "ED448" && properties.Contains("input=der,structure=SubjectPublicKeyInfo", StringComparison.Ordinal);

    private static string Text(byte* text) => Encoding.ASCII.GetString(MemoryMarshal.CreateReadOnlySpanFromNullTerminated(text));

    /// <summary>Tells OpenSSL the functions of the provider: those of the default one, with <see cref="Query"/> in place of its own.</summary>
    [UnmanagedCallersOnly]
    private static int Initialize(nint handle, Dispatch* fromCore, Dispatch** functions, nint* context)
    {
        Dispatch* original = OSSL_PROVIDER_get0_dispatch(s_default);
        int count = 0;
        while (original[count].Function != 0)
            count++;
        var own = (Dispatch*)NativeMemory.AllocZeroed((nuint)count + 1, (nuint)sizeof(Dispatch));
        int next = 0;
        for (int i = 0; i < count; i++)
        {
            if (original[i].Function == Teardown)
                continue; // The context is the default provider's, who ends it himself.
            own[next] = original[i];
            if (own[next].Function == QueryOperation)
                own[next].Address = (delegate* unmanaged<nint, int, int*, Algorithm*>)&Query;
            next++;
        }
        *functions = own;
        *context = OSSL_PROVIDER_get0_provider_ctx(s_default);
        return 1;
    }

    [UnmanagedCallersOnly]
    private static Algorithm* Query(nint context, int operation, int* noCache)
    {
        if (operation != DecoderOperation)
            return OSSL_PROVIDER_query_operation(s_default, operation, noCache);
        *noCache = 0;
        return s_decoders;
    }
}
