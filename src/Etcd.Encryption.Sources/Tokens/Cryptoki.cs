using System.Runtime.InteropServices;
using System.Text;
using Etcd.Foundation.Platform;

namespace Etcd.Encryption.Sources.Tokens;

/// <summary>The few functions of a PKCS#11 library (v2.40) that encrypting needs. One thread at a time.</summary>
/// <remarks>Except on Windows, every argument and every field used here is one machine word, so a structure is an array of words.
/// Each pointer that is passed leads to a pinned or stack buffer, together with its length.</remarks>
internal sealed unsafe class Cryptoki
{
    public const int NonceBytes = 12, TagBytes = 16;

    private const nuint Class = 0, Label = 3, CheckValue = 0x90, Id = 0x102; // CKA_…
    private const nuint SecretKey = 4, AesGcm = 0x1087, ReadWriteSession = 2, SerialSession = 4, OsLocking = 2, User = 1;
    private const int MostSlots = 1024, TokenInfoBytes = 256, LabelBytes = 32, SerialOffset = 80, SerialBytes = 16;

    private readonly nint* _functions;

    internal Cryptoki(nint* functions) => _functions = functions;

    /// <summary>Positions in CK_FUNCTION_LIST, whose first word is the version.</summary>
    private enum Function
    {
        Initialize = 1, Finalize = 2, GetSlotList = 5, GetTokenInfo = 7, OpenSession = 13, CloseSession = 14, Login = 19,
        GetAttributeValue = 25, FindObjectsInit = 27, FindObjects = 28, FindObjectsFinal = 29, EncryptInit = 30, Encrypt = 31,
        DecryptInit = 34, Decrypt = 35,
    }

    /// <summary>The library stays loaded: many start threads that outlive a call.</summary>
    public static Cryptoki Load(string module)
    {
        if (!Os.IsUnix)
            throw Invalid.Key("pkcs11: keys are not supported on Windows", "use file: or vault:");
        nint* functions = null;
        if (!NativeLibrary.TryLoad(module, out nint library) || !NativeLibrary.TryGetExport(library, "C_GetFunctionList", out nint list)
            || ((delegate* unmanaged<nint**, nuint>)list)(&functions) != 0)
        {
            throw Invalid.Key(
                $"{module} {(File.Exists(module) ? "is not a PKCS#11 library that this machine can load" : "does not exist")}",
                "set module-path to the library of the token's maker, such as /usr/lib/softhsm/libsofthsm2.so");
        }
        return new Cryptoki(functions);
    }

    /// <summary>May be called again.</summary>
    public void Initialize()
    {
        nuint* arguments = stackalloc nuint[] { 0, 0, 0, 0, OsLocking, 0 };
        Check(Call(Function.Initialize, (nuint)arguments), TokenResult.AlreadyInitialized);
    }

    /// <summary>The next <see cref="Initialize"/> connects anew.</summary>
    public void Reset() => Call(Function.Finalize, 0);

    public List<(nuint Slot, string Label, string Serial)> ListTokens()
    {
        nuint* slots = stackalloc nuint[MostSlots];
        byte* info = stackalloc byte[TokenInfoBytes];
        nuint count = 0;
        // Many libraries look for tokens only when asked for their number.
        Check(Call(Function.GetSlotList, 1, 0, (nuint)(&count)));
        count = MostSlots;
        Check(Call(Function.GetSlotList, 1, (nuint)slots, (nuint)(&count)));
        List<(nuint, string, string)> tokens = [];
        foreach (nuint slot in new ReadOnlySpan<nuint>(slots, (int)Math.Min(count, MostSlots)))
        {
            if (Call(Function.GetTokenInfo, slot, (nuint)info) == TokenResult.Ok && Padded(info, LabelBytes) is { Length: > 0 } label)
                tokens.Add((slot, label, Padded(info + SerialOffset, SerialBytes)));
        }
        return tokens;
    }

    public nuint OpenSession(nuint slot)
    {
        nuint session = 0;
        // A write-protected token opens only read-only sessions, and AWS CloudHSM only the others.
        TokenResult readOnly = Call(Function.OpenSession, slot, SerialSession, 0, 0, (nuint)(&session));
        if (readOnly != TokenResult.Ok
            && Call(Function.OpenSession, slot, SerialSession | ReadWriteSession, 0, 0, (nuint)(&session)) != TokenResult.Ok)
        {
            throw new TokenException(readOnly);
        }
        return session;
    }

    public void CloseSession(nuint session) => Call(Function.CloseSession, session);

    public void Login(nuint session, byte[] pin)
    {
        fixed (byte* bytes = pin)
            Check(Call(Function.Login, session, User, (nuint)bytes, (nuint)pin.Length), TokenResult.AlreadyLoggedIn);
    }

    /// <returns>At most two.</returns>
    public nuint[] FindSecretKeys(nuint session, byte[]? label, byte[]? id)
    {
        nuint secretKey = SecretKey, count = 0;
        nuint[] found = new nuint[2];
        fixed (byte* labelBytes = label, idBytes = id)
        {
            nuint[] byLabel = label is null ? [] : [Label, (nuint)labelBytes, (nuint)label.Length];
            nuint[] byId = id is null ? [] : [Id, (nuint)idBytes, (nuint)id.Length];
            nuint[] template = [Class, (nuint)(&secretKey), (nuint)sizeof(nuint), .. byLabel, .. byId];
            fixed (nuint* attributes = template, handles = found)
            {
                Check(Call(Function.FindObjectsInit, session, (nuint)attributes, (nuint)template.Length / 3));
                Check(Call(Function.FindObjects, session, (nuint)handles, (nuint)found.Length, (nuint)(&count)));
                Check(Call(Function.FindObjectsFinal, session));
            }
        }
        return found[..(int)count];
    }

    /// <returns>Three bytes that depend only on the key's value; empty if the token keeps none.</returns>
    public byte[] ReadCheckValue(nuint session, nuint key)
    {
        const int Bytes = 3;
        byte* value = stackalloc byte[Bytes];
        nuint* attribute = stackalloc nuint[] { CheckValue, (nuint)value, Bytes };
        TokenResult result = Call(Function.GetAttributeValue, session, key, (nuint)attribute, 1);
        if (result is not (TokenResult.AttributeSensitive or TokenResult.BufferTooSmall))
            Check(result, TokenResult.AttributeTypeInvalid);
        return result == TokenResult.Ok && attribute[2] == Bytes ? new ReadOnlySpan<byte>(value, Bytes).ToArray() : [];
    }

    /// <param name="nonce">Random. A token that chooses its own writes it here.</param>
    public byte[] Encrypt(nuint session, nuint key, byte[] nonce, byte[] plain)
    {
        try
        {
            return RunGcm(Function.EncryptInit, Function.Encrypt, session, key, nonce, plain);
        }
        catch (TokenException failure) when (failure.Result == TokenResult.MechanismParamInvalid)
        {
            // AWS CloudHSM takes only zeros, and replaces them. A token that left them would use one nonce for every key.
            Array.Clear(nonce);
            byte[] encrypted = RunGcm(Function.EncryptInit, Function.Encrypt, session, key, nonce, plain);
            if (!nonce.AsSpan().ContainsAnyExcept((byte)0))
                throw;
            return encrypted;
        }
    }

    public byte[] Decrypt(nuint session, nuint key, byte[] nonce, byte[] encrypted) =>
        RunGcm(Function.DecryptInit, Function.Decrypt, session, key, nonce, encrypted);

    private static string Padded(byte* text, int bytes) => Encoding.UTF8.GetString(text, bytes).TrimEnd(' ', '\0');

    private static void Check(TokenResult result, TokenResult alsoFine = TokenResult.Ok)
    {
        if (result != TokenResult.Ok && result != alsoFine)
            throw new TokenException(result);
    }

    private byte[] RunGcm(Function start, Function run, nuint session, nuint key, byte[] nonce, byte[] input)
    {
        byte[] output = new byte[input.Length + NonceBytes + TagBytes];
        nuint length = (nuint)output.Length;
        fixed (byte* nonceBytes = nonce, inputBytes = input, outputBytes = output)
        {
            nuint* parameters = stackalloc nuint[] { (nuint)nonceBytes, (nuint)nonce.Length, (nuint)nonce.Length * 8, 0, 0, TagBytes * 8 };
            nuint* mechanism = stackalloc nuint[] { AesGcm, (nuint)parameters, 6 * (nuint)sizeof(nuint) };
            Check(Call(start, session, (nuint)mechanism, key));
            Check(Call(run, session, (nuint)inputBytes, (nuint)input.Length, (nuint)outputBytes, (nuint)(&length)));
        }
        return output[..(int)length];
    }

    /// <summary>In C's calling convention, a function ignores arguments beyond its own.</summary>
    private TokenResult Call(Function function, nuint a, nuint b = 0, nuint c = 0, nuint d = 0, nuint e = 0) =>
        (TokenResult)((delegate* unmanaged<nuint, nuint, nuint, nuint, nuint, nuint>)_functions[(int)function])(a, b, c, d, e);
}
