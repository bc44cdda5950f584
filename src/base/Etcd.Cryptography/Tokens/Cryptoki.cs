using System.Runtime.InteropServices;
using System.Text;
using Etcd.Foundation.Platform;

namespace Etcd.Cryptography.Tokens;

/// <summary>The few functions of a PKCS#11 library (v2.40) that encrypting and signing need. One thread at a time.</summary>
/// <remarks>Every argument fits one machine word, and a number that the library returns in half a word reads correctly from a zeroed one.
/// Each pointer that is passed leads to a pinned or stack buffer, together with its length.</remarks>
public sealed unsafe class Cryptoki
{
    public const int NonceBytes = 12, TagBytes = 16;

    private const nuint ReadWriteSession = 2, SerialSession = 4, OsLocking = 2, User = 1;
    private const int MostSlots = 1024, TokenInfoBytes = 256, LabelBytes = 32, SerialOffset = 80, SerialBytes = 16;
    private const int MostValueBytes = 4096; // A modulus or a signature of RSA has at most half as many.

    private readonly nint* _functions;

    public Cryptoki(nint* functions) => _functions = functions;

    /// <summary>Positions in CK_FUNCTION_LIST, whose first field is the version.</summary>
    private enum Function
    {
        Initialize = 1, Finalize = 2, GetSlotList = 5, GetTokenInfo = 7, OpenSession = 13, CloseSession = 14, Login = 19,
        GetAttributeValue = 25, FindObjectsInit = 27, FindObjects = 28, FindObjectsFinal = 29, EncryptInit = 30, Encrypt = 31,
        DecryptInit = 34, Decrypt = 35, SignInit = 43, Sign = 44,
    }

    /// <summary>The library stays loaded: many start threads that outlive a call.</summary>
    /// <exception cref="DllNotFoundException">The file is missing, or is not such a library.</exception>
    public static Cryptoki Load(string module)
    {
        // The library of a remote token may use TLS, and needs the machine's CAs for that.
        if (Os.IsUnix)
            NativeEnvironment.Restore();
        byte* functions = null;
        if (!NativeLibrary.TryLoad(module, out nint library) || !NativeLibrary.TryGetExport(library, "C_GetFunctionList", out nint list)
            || ((delegate* unmanaged<byte**, TokenResult>)list)(&functions) != TokenResult.Ok)
        {
            throw new DllNotFoundException(
                $"{module} {(File.Exists(module) ? "is not a PKCS#11 library that this machine can load" : "does not exist")}");
        }
        // Windows packs all structures, so the version there takes two bytes and not a word.
        return new Cryptoki((nint*)(Os.IsUnix ? functions : functions + 2 - sizeof(nint)));
    }

    /// <summary>May be called again.</summary>
    public void Initialize()
    {
        nuint* arguments = stackalloc nuint[] { 0, 0, 0, 0, OsLocking, 0 };
        Check(Call(Function.Initialize, (nuint)arguments), TokenResult.AlreadyInitialized);
    }

    /// <summary>The next <see cref="Initialize"/> connects anew.</summary>
    public void Reset() => Call(Function.Finalize, 0);

    public List<Token> ListTokens()
    {
        CULong* slots = stackalloc CULong[MostSlots];
        byte* info = stackalloc byte[TokenInfoBytes];
        nuint count = 0;
        // Many libraries look for tokens only when asked for their number.
        Check(Call(Function.GetSlotList, 1, 0, (nuint)(&count)));
        count = MostSlots;
        Check(Call(Function.GetSlotList, 1, (nuint)slots, (nuint)(&count)));
        List<Token> tokens = [];
        foreach (CULong slot in new ReadOnlySpan<CULong>(slots, (int)Math.Min(count, MostSlots)))
        {
            if (Call(Function.GetTokenInfo, slot.Value, (nuint)info) == TokenResult.Ok
                && Padded(info, LabelBytes) is { Length: > 0 } label)
            {
                tokens.Add(new Token(slot.Value, label, Padded(info + SerialOffset, SerialBytes)));
            }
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
    public nuint[] FindKeys(nuint session, KeyClass kind, byte[]? label, byte[]? id)
    {
        var wanted = new CULong((uint)kind);
        nuint count = 0;
        var found = new CULong[2];
        fixed (byte* labelBytes = label, idBytes = id)
        {
            Field[] byLabel = label is null ? [] : [new((uint)KeyField.Label, labelBytes, label.Length)];
            Field[] byId = id is null ? [] : [new((uint)KeyField.Id, idBytes, id.Length)];
            Field[] template = [new((uint)KeyField.Class, &wanted, sizeof(CULong)), .. byLabel, .. byId];
            fixed (void* attributes = template, handles = found)
            {
                Check(Call(Function.FindObjectsInit, session, (nuint)attributes, (nuint)template.Length));
                Check(Call(Function.FindObjects, session, (nuint)handles, (nuint)found.Length, (nuint)(&count)));
                Check(Call(Function.FindObjectsFinal, session));
            }
        }
        return [.. found.Take((int)count).Select(static handle => handle.Value)];
    }

    /// <returns>Null if the key lacks that attribute, or the token does not show it.</returns>
    public byte[]? Read(nuint session, nuint key, KeyField field)
    {
        byte* value = stackalloc byte[MostValueBytes];
        var attribute = new Field((uint)field, value, MostValueBytes);
        TokenResult result = Call(Function.GetAttributeValue, session, key, (nuint)(&attribute), 1);
        if (result is not (TokenResult.AttributeSensitive or TokenResult.BufferTooSmall))
            Check(result, TokenResult.AttributeTypeInvalid);
        return result == TokenResult.Ok && attribute.Bytes.Value is > 0 and < MostValueBytes
            ? new ReadOnlySpan<byte>(value, (int)attribute.Bytes.Value).ToArray()
            : null;
    }

    public byte[] Sign(nuint session, nuint key, Mechanism mechanism, byte[] data) =>
        Run(Function.SignInit, Function.Sign, session, key, new Field((uint)mechanism, null, 0), data, MostValueBytes);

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

    /// <summary>Not for Windows, where CK_GCM_PARAMS is not an array of words.</summary>
    private byte[] RunGcm(Function start, Function run, nuint session, nuint key, byte[] nonce, byte[] input)
    {
        fixed (byte* nonceBytes = nonce)
        {
            nuint* parameters = stackalloc nuint[] { (nuint)nonceBytes, (nuint)nonce.Length, (nuint)nonce.Length * 8, 0, 0, TagBytes * 8 };
            var mechanism = new Field((uint)Mechanism.AesGcm, parameters, 6 * sizeof(nuint));
            return Run(start, run, session, key, mechanism, input, input.Length + NonceBytes + TagBytes);
        }
    }

    private byte[] Run(Function start, Function run, nuint session, nuint key, Field mechanism, byte[] input, int mostBytes)
    {
        byte[] output = new byte[mostBytes];
        nuint length = (nuint)output.Length;
        fixed (byte* inputBytes = input, outputBytes = output)
        {
            Check(Call(start, session, (nuint)(&mechanism), key));
            Check(Call(run, session, (nuint)inputBytes, (nuint)input.Length, (nuint)outputBytes, (nuint)(&length)));
        }
        return output[..(int)length];
    }

    /// <summary>In C's calling convention, a function ignores arguments beyond its own.</summary>
    private TokenResult Call(Function function, nuint a, nuint b = 0, nuint c = 0, nuint d = 0, nuint e = 0) =>
        (TokenResult)((delegate* unmanaged<nuint, nuint, nuint, nuint, nuint, nuint>)_functions[(int)function])(a, b, c, d, e);

    /// <summary>CK_ATTRIBUTE or CK_MECHANISM, which have the same layout.</summary>
    [StructLayout(LayoutKind.Sequential, Pack = 1)]
    private readonly struct Field(uint type, void* value, int bytes)
    {
        public readonly CULong Type = new(type);
        public readonly void* Value = value;
        public readonly CULong Bytes = new((uint)bytes);
    }
}

/// <summary>A token that has a label, and so is initialized.</summary>
public sealed record Token(nuint Slot, string Label, string Serial)
{
    /// <summary>Null matches anything.</summary>
    public bool Matches(string? label, string? serial) => (label ?? Label) == Label && (serial ?? Serial) == Serial;
}

/// <summary>The values of CK_OBJECT_CLASS.</summary>
public enum KeyClass { Public = 2, Private = 3, Secret = 4 }

/// <summary>The values of CK_ATTRIBUTE_TYPE.</summary>
public enum KeyField
{
    Class = 0, Label = 3, CheckValue = 0x90, KeyType = 0x100, Id = 0x102, Modulus = 0x120, PublicExponent = 0x122, Curve = 0x180,
    Point = 0x181,
}

/// <summary>The values of CK_MECHANISM_TYPE.</summary>
public enum Mechanism { RsaPkcs1 = 1, Ecdsa = 0x1041, AesGcm = 0x1087 }
