using System.Collections.Concurrent;
using System.Numerics;
using System.Security.Cryptography;
using Certificates.Probing;
using static Certificates.Generating.Der;

namespace Certificates.Generating;

internal enum KeyKind
{
    P256,
    P224,
    P384,
    P521,
    Secp256k1,
    Rsa512,
    Rsa1024,
    Rsa2048,
    Rsa2049,
    Rsa4096,
    RsaPss,
    Ed25519,
    Ed448,
}

/// <summary>A key of the pool, in each encoding that tools write. The keys are new in every run.</summary>
internal sealed class Key
{
    private static readonly ConcurrentDictionary<(KeyKind, string), Lazy<Key>> s_pool = new();

    private readonly RSAParameters _rsa;
    private readonly ECParameters _ec;
    private readonly byte[] _seed = [];

    private Key(KeyKind kind)
    {
        Kind = kind;
        if (IsRsa)
        {
            // .NET makes only keys of whole bytes.
            _rsa = OpenSsl.NewRsaKey(kind == KeyKind.RsaPss ? 2048 : int.Parse(kind.ToString()[3..], provider: null));
        }
        else if (IsEc)
        {
            using var key = ECDsa.Create(ECCurve.CreateFromValue(Identifier));
            _ec = key.ExportParameters(includePrivateParameters: true);
        }
        else
        {
            _seed = RandomNumberGenerator.GetBytes(kind == KeyKind.Ed25519 ? 32 : 57);
        }
        Handle = OpenSsl.ReadKey(Pkcs8(Traditional()));
    }

    public KeyKind Kind { get; }

    /// <summary>OpenSSL's key, which lives as long as the process.</summary>
    public nint Handle { get; }

    public bool IsRsa => Kind is >= KeyKind.Rsa512 and <= KeyKind.RsaPss;

    public bool IsEc => Kind <= KeyKind.Secp256k1;

    /// <summary>The object identifier of the curve, or else of the algorithm.</summary>
    public string Identifier => Kind switch
    {
        KeyKind.P224 => "1.3.132.0.33",
        KeyKind.P256 => "1.2.840.10045.3.1.7",
        KeyKind.P384 => "1.3.132.0.34",
        KeyKind.P521 => "1.3.132.0.35",
        KeyKind.Secp256k1 => "1.3.132.0.10",
        KeyKind.RsaPss => "1.2.840.113549.1.1.10",
        KeyKind.Ed25519 => "1.3.101.112",
        KeyKind.Ed448 => "1.3.101.113",
        _ => "1.2.840.113549.1.1.1",
    };

    /// <param name="owner">Each owner has its own key of a kind, except for the kind that takes seconds to make.</param>
    public static Key Of(KeyKind kind, string owner) =>
        s_pool.GetOrAdd((kind, kind == KeyKind.Rsa4096 ? "" : owner), static slot => new(() => new Key(slot.Item1))).Value;

    /// <summary>SubjectPublicKeyInfo.</summary>
    public byte[] Public(KeyForm form = KeyForm.Usual) => Sequence(Algorithm(form), Bits(PublicBits(form)));

    /// <summary>PKCS#1 or SEC 1; for Edwards curves, what PKCS#8 wraps.</summary>
    public byte[] Traditional(KeyForm form = KeyForm.Usual)
    {
        if (IsRsa)
        {
            byte[]?[] numbers = [[0], _rsa.Modulus, _rsa.Exponent, _rsa.D, _rsa.P, _rsa.Q, _rsa.DP, _rsa.DQ, _rsa.InverseQ];
            return Sequence(numbers.Select(static number => Unsigned(number!)));
        }
        return !IsEc ? Octets(_seed) : Sequence(
            Integer(1),
            Octets(form == KeyForm.Padded ? [0, .. _ec.D!] : _ec.D!),
            form == KeyForm.NoParameters ? [] : Tagged(0, Curve(form)),
            form == KeyForm.NoPublicKey ? [] : Tagged(1, Bits(PublicBits(form))));
    }

    /// <param name="more">Attributes, or the public key of version 2.</param>
    public byte[] Pkcs8(byte[] traditional, int version = 0, byte[]? more = null) =>
        Sequence(Integer(version), Algorithm(KeyForm.Usual), Octets(traditional), more ?? []);

    public byte[] PublicBits(KeyForm form = KeyForm.Usual)
    {
        if (IsRsa)
            return Sequence(Unsigned(_rsa.Modulus!), Unsigned(form == KeyForm.ExponentOne ? [1] : _rsa.Exponent!));
        if (!IsEc)
            return OpenSsl.RawPublicKey(Handle);
        return form == KeyForm.Compressed ? [(byte)(2 + (_ec.Q.Y![^1] & 1)), .. _ec.Q.X!] : [4, .. _ec.Q.X!, .. _ec.Q.Y!];
    }

    /// <summary>Turns an RSA signature into the one that is right for the exponent 1.</summary>
    public byte[] ToPaddedDigest(byte[] signature)
    {
        byte[] digest = BigInteger.ModPow(Number(signature), Number(_rsa.Exponent!), Number(_rsa.Modulus!))
            .ToByteArray(isUnsigned: true, isBigEndian: true);
        return [.. new byte[signature.Length - digest.Length], .. digest];

        static BigInteger Number(byte[] bytes) => new(bytes, isUnsigned: true, isBigEndian: true);
    }

    private byte[] Algorithm(KeyForm form) => IsEc
        ? Sequence(Oid("1.2.840.10045.2.1"), Curve(form))
        : Sequence(Oid(Identifier), IsRsa && Kind != KeyKind.RsaPss && form != KeyForm.NoParameters ? Null : []);

    private byte[] Curve(KeyForm form)
    {
        if (form != KeyForm.ExplicitCurve)
            return Oid(Identifier);
        using var key = ECDsa.Create(_ec);
        ECCurve curve = key.ExportExplicitParameters(includePrivateParameters: false).Curve;
        return Sequence(
            Integer(1), Sequence(Oid("1.2.840.10045.1.1"), Unsigned(curve.Prime!)), Sequence(Octets(curve.A!), Octets(curve.B!)),
            Octets([4, .. curve.G.X!, .. curve.G.Y!]), Unsigned(curve.Order!), Unsigned(curve.Cofactor!));
    }
}

/// <summary>How a key departs from its usual encoding. A form that a kind of key does not have changes nothing.</summary>
internal enum KeyForm
{
    Usual,
    NoParameters,
    NoPublicKey,
    Compressed,
    ExplicitCurve,
    Padded,
    ExponentOne,
}
