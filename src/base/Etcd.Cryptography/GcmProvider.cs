using System.Runtime.InteropServices;

namespace Etcd.Cryptography;

/// <summary>The functions of AES-256-GCM in the provider that this machine's OpenSSL 3 chooses, as provider-cipher(7) describes them.</summary>
/// <remarks>OpenSSL's EVP functions call the same ones, after looking up parameters by name for each message.</remarks>
internal sealed unsafe partial class GcmProvider
{
    private const string Name = "AES-256-GCM";
    private const int CipherOperation = 2; // OSSL_OP_CIPHER

    // OSSL_FUNC_CIPHER_…
    private const int NewContextId = 1, EncryptInitId = 2, DecryptInitId = 3, UpdateId = 4, FinalId = 5, FreeContextId = 7;
    private const int GetParametersId = 10, SetParametersId = 11;

    private readonly nint _provider;
    private readonly nint[] _functions = new nint[SetParametersId + 1];

    private GcmProvider(nint provider, Function* functions)
    {
        _provider = OSSL_PROVIDER_get0_provider_ctx(provider);
        for (; functions->Id != 0; functions++)
        {
            if ((uint)functions->Id < _functions.Length)
                _functions[functions->Id] = functions->Address;
        }
    }

    /// <summary>Null without OpenSSL 3, or if its provider lacks a function.</summary>
    public static GcmProvider? Instance { get; } = OpenSslLibrary.HasCrypto3 ? Find() : null;

    /// <returns>0 if it failed.</returns>
    public nint NewContext() => ((delegate* unmanaged<nint, nint>)_functions[NewContextId])(_provider);

    public void FreeContext(nint context) => ((delegate* unmanaged<nint, void>)_functions[FreeContextId])(context);

    /// <param name="key">Empty keeps the context's key.</param>
    public bool Begin(nint context, bool encrypts, ReadOnlySpan<byte> key, ReadOnlySpan<byte> nonce)
    {
        var begin = (delegate* unmanaged<nint, byte*, nint, byte*, nint, nint, int>)_functions[encrypts ? EncryptInitId : DecryptInitId];
        fixed (byte* keyBytes = key, nonceBytes = nonce)
            return begin(context, keyBytes, key.Length, nonceBytes, nonce.Length, 0) == 1;
    }

    /// <param name="output">As long as the input; empty for associated data.</param>
    public bool Update(nint context, ReadOnlySpan<byte> input, Span<byte> output)
    {
        var update = (delegate* unmanaged<nint, byte*, nint*, nint, byte*, nint, int>)_functions[UpdateId];
        nint written;
        // A null input would mean "finish".
        fixed (byte* inputBytes = input, outputBytes = output)
            return input.IsEmpty || update(context, outputBytes, &written, input.Length, inputBytes, input.Length) == 1;
    }

    /// <returns>False if the tag of a decrypted message does not match.</returns>
    public bool Finish(nint context)
    {
        nint unused, written; // The last step of GCM writes nothing.
        return ((delegate* unmanaged<nint, nint*, nint*, nint, int>)_functions[FinalId])(context, &unused, &written, 0) == 1;
    }

    public bool GetTag(nint context, Span<byte> tag) => PassTag(GetParametersId, context, tag);

    public bool SetTag(nint context, ReadOnlySpan<byte> tag) => PassTag(SetParametersId, context, tag);

    [LibraryImport(OpenSslLibrary.Crypto3, EntryPoint = "ERR_clear_error")]
    internal static partial void ClearErrors();

    private static GcmProvider? Find()
    {
        // The cipher is never freed, which keeps its provider loaded.
        nint cipher = EVP_CIPHER_fetch(0, Name, 0), provider = cipher == 0 ? 0 : EVP_CIPHER_get0_provider(cipher);
        Algorithm* algorithm = provider == 0 ? null : OSSL_PROVIDER_query_operation(provider, CipherOperation, out _);
        ClearErrors();
        for (; algorithm is not null && algorithm->Names != 0; algorithm++)
        {
            if (!Marshal.PtrToStringUTF8(algorithm->Names)!.Split(':').Contains(Name, StringComparer.OrdinalIgnoreCase))
                continue;
            var found = new GcmProvider(provider, (Function*)algorithm->Functions);
            int[] needed = [NewContextId, EncryptInitId, DecryptInitId, UpdateId, FinalId, FreeContextId, GetParametersId, SetParametersId];
            return needed.All(id => found._functions[id] != 0) ? found : null;
        }
        return null;
    }

    private bool PassTag(int function, nint context, ReadOnlySpan<byte> tag)
    {
        const uint OctetString = 5;
        fixed (byte* name = "tag\0"u8, tagBytes = tag)
        {
            Parameter* list = stackalloc[] { new Parameter((nint)name, OctetString, (nint)tagBytes, tag.Length, ReturnedBytes: -1), default };
            return ((delegate* unmanaged<nint, Parameter*, int>)_functions[function])(context, list) == 1;
        }
    }

    [LibraryImport(OpenSslLibrary.Crypto3, StringMarshalling = StringMarshalling.Utf8)]
    private static partial nint EVP_CIPHER_fetch(nint library, string name, nint properties);

    [LibraryImport(OpenSslLibrary.Crypto3)]
    private static partial nint EVP_CIPHER_get0_provider(nint cipher);

    [LibraryImport(OpenSslLibrary.Crypto3)]
    private static partial nint OSSL_PROVIDER_get0_provider_ctx(nint provider);

    [LibraryImport(OpenSslLibrary.Crypto3)]
    private static partial Algorithm* OSSL_PROVIDER_query_operation(nint provider, int operation, out int mayChange);

    /// <summary>OSSL_PARAM.</summary>
    [StructLayout(LayoutKind.Sequential)]
    private readonly record struct Parameter(nint Name, uint Type, nint Data, nint DataBytes, nint ReturnedBytes);

    /// <summary>OSSL_DISPATCH.</summary>
    [StructLayout(LayoutKind.Sequential)]
    private readonly record struct Function(int Id, nint Address);

    /// <summary>OSSL_ALGORITHM.</summary>
    [StructLayout(LayoutKind.Sequential)]
    private readonly record struct Algorithm(nint Names, nint Properties, nint Functions, nint Description);
}
