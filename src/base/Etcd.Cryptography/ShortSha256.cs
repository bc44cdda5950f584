using System.Security.Cryptography;

namespace Etcd.Cryptography;

/// <summary>The platform's SHA-256 for many short messages. Thread-safe.</summary>
/// <remarks>For 300 bytes, the framework's way into OpenSSL takes longer than the hash. OpenSSL's oldest functions have no such cost, and a
/// build may lack them.</remarks>
public static unsafe class ShortSha256
{
    /// <summary>SHA256_CTX has 112 bytes.</summary>
    private const int ContextWords = 32;

    private static readonly nint s_init = OpenSslLibrary.FindFunction("SHA256_Init");
    private static readonly nint s_update = OpenSslLibrary.FindFunction("SHA256_Update");
    private static readonly nint s_final = OpenSslLibrary.FindFunction("SHA256_Final");

    public static void Hash(ReadOnlySpan<byte> message, Span<byte> hash)
    {
        ArgumentOutOfRangeException.ThrowIfNotEqual(hash.Length, SHA256.HashSizeInBytes);
        if (s_init == 0 || s_update == 0 || s_final == 0)
        {
            SHA256.HashData(message, hash);
            return;
        }
        long* context = stackalloc long[ContextWords];
        // OpenSSL reads the message's length, and writes the length that was checked.
        fixed (byte* input = message, output = hash)
        {
            ((delegate* unmanaged<long*, int>)s_init)(context);
            ((delegate* unmanaged<long*, byte*, nuint, int>)s_update)(context, input, (nuint)message.Length);
            ((delegate* unmanaged<byte*, long*, int>)s_final)(output, context);
        }
    }
}
