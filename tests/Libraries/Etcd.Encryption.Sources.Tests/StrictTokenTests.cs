using System.Runtime.InteropServices;
using Etcd.Cryptography.Tokens;

namespace Etcd.Encryption.Sources.Tests;

/// <summary>A token with two rules that AWS documents for CloudHSM. The handle of the key says whether it replaces the nonce.</summary>
public sealed unsafe class StrictTokenTests
{
    private const nuint ReplacesNonce = 1, KeepsNonce = 2;

    private static readonly Cryptoki s_token = NewToken();

    [Fact]
    public void OpenSession_OnlyForReadAndWrite_Succeeds() => Assert.Equal(7u, s_token.OpenSession(slot: 0));

    [Fact]
    public void Encrypt_TheTokenWantsZeros_TakesItsNonce()
    {
        byte[] nonce = [.. Enumerable.Repeat((byte)1, Cryptoki.NonceBytes)];
        s_token.Encrypt(session: 7, ReplacesNonce, nonce, [1]);
        Assert.All(nonce, static value => Assert.Equal(9, value));
    }

    [Fact]
    public void Encrypt_TheTokenLeavesTheZeros_Fails() =>
        Assert.Throws<TokenException>(static () =>
            s_token.Encrypt(session: 7, KeepsNonce, [.. Enumerable.Repeat((byte)1, Cryptoki.NonceBytes)], [1]));

    private static Cryptoki NewToken()
    {
        var functions = (nint*)NativeMemory.AllocZeroed(70, (nuint)sizeof(nint));
        functions[13] = (nint)(delegate* unmanaged<nuint, nuint, nuint, nuint, nuint*, nuint>)&OpenSession;
        functions[30] = (nint)(delegate* unmanaged<nuint, byte***, nuint, nuint>)&EncryptInit;
        functions[31] = (nint)(delegate* unmanaged<nuint>)&Encrypt;
        return new Cryptoki(functions);
    }

    [UnmanagedCallersOnly]
    private static nuint OpenSession(nuint slot, nuint flags, nuint application, nuint notify, nuint* session)
    {
        const nuint ReadWrite = 2, FunctionFailed = 6;
        *session = 7;
        return (flags & ReadWrite) == 0 ? FunctionFailed : 0;
    }

    [UnmanagedCallersOnly]
    private static nuint EncryptInit(nuint session, byte*** mechanism, nuint key)
    {
        var nonce = new Span<byte>(mechanism[1][0], Cryptoki.NonceBytes);
        if (nonce.ContainsAnyExcept((byte)0))
            return (nuint)TokenResult.MechanismParamInvalid;
        nonce.Fill(key == ReplacesNonce ? (byte)9 : (byte)0);
        return 0;
    }

    [UnmanagedCallersOnly]
    private static nuint Encrypt() => 0;
}
