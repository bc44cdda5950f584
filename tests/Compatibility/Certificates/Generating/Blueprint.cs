using System.Collections.Immutable;
using System.Globalization;
using System.Security.Cryptography;
using Certificates.Probing;
using static Certificates.Generating.Der;

namespace Certificates.Generating;

/// <summary>A signed certificate.</summary>
internal sealed record Issued(Blueprint Blueprint, byte[] Bytes);

internal sealed record Extension(string Type, bool? IsCritical, byte[] Value);

/// <summary>What the authority key identifier holds.</summary>
internal enum IssuerHint
{
    KeyId,
    None,
    WrongKeyId,
    NameAndSerial,
    All,
}

/// <summary>What <see cref="Blueprint.Edit"/> is given.</summary>
internal enum Part
{
    /// <summary>The signature's algorithm, in both of its places.</summary>
    Algorithm,

    /// <summary>What is then signed.</summary>
    Signed,

    /// <summary>The whole certificate, after it was signed.</summary>
    Envelope,
}

/// <summary>Everything that a certificate says (RFC 5280 §4.1).</summary>
/// <param name="Label">What reports call it.</param>
/// <param name="Unit">The first attribute of the subject, which keeps set-ups apart that share a CA file. Null leaves it out.</param>
internal sealed record Blueprint(string Label, string? Unit, byte[] Serial)
{
    private static readonly DateTime s_now = DateTime.UtcNow;

    public int Version { get; init; } = 3;

    /// <summary>The relative names after the <see cref="Unit"/>.</summary>
    public byte[][] Names { get; init; } = [];

    public int UnitType { get; init; } = Utf8;

    public KeyKind KeyKind { get; init; }

    public string KeyOwner { get; init; } = Label;

    public KeyForm KeyForm { get; init; }

    public string Hash { get; init; } = "SHA256";

    /// <summary>The bytes of salt if an RSA key signs with PSS; null for PKCS#1 v1.5.</summary>
    public int? Salt { get; init; }

    /// <summary>Adds the parameter NULL to the signature's algorithm where it does not belong, and leaves it out where it does.</summary>
    public bool SwapsNull { get; init; }

    public bool IsSignatureDamaged { get; init; }

    public byte[] NotBefore { get; init; } = Time(-2);

    public byte[] NotAfter { get; init; } = Time(365);

    public bool HasKeyId { get; init; } = true;

    public IssuerHint IssuerHint { get; init; }

    /// <summary>Writes the issuer's name with another string type than the issuer itself does.</summary>
    public bool RespellsIssuer { get; init; }

    public bool HasUniqueIds { get; init; }

    public ImmutableList<Extension> Extensions { get; init; } = [];

    /// <summary>Writes the extensions also in version 1 or 2, which have none.</summary>
    public bool KeepsExtensions { get; init; }

    public Func<Part, byte[], byte[]> Edit { get; init; } = static (_, der) => der;

    public Key Key => Key.Of(KeyKind, KeyOwner);

    public byte[] Subject => Sequence([Unit is null ? [] : Name(Attribute("2.5.4.11", UnitType, Unit)), .. Names]);

    private byte[] KeyId => SHA256.HashData(Key.PublicBits())[..20];

    public static byte[] Attribute(string type, int stringType, string text) => Sequence(Oid(type), Text(stringType, text));

    public static byte[] Name(params byte[][] attributes) => Value(0x31, attributes);

    public static byte[] CommonName(string text, int stringType = Utf8) => Name(Attribute("2.5.4.3", stringType, text));

    public static byte[] Time(int days, int type = UtcTime, string? format = null) => Text(
        type, s_now.AddDays(days)
            .ToString(format ?? (type == UtcTime ? "yyMMddHHmmss'Z'" : "yyyyMMddHHmmss'Z'"), CultureInfo.InvariantCulture));

    public Blueprint Without(string type) => this with { Extensions = Extensions.RemoveAll(extension => extension.Type == type) };

    public Blueprint With(string type, byte[] value, bool? isCritical = null) =>
        this with { Extensions = Without(type).Extensions.Add(new Extension(type, isCritical, value)) };

    public Issued SignedBy(Blueprint issuer) => new(this, Sign(issuer.Key, algorithm => Sequence(
        Version == 1 ? [] : Tagged(0, Integer(Version - 1)),
        Value(2, Serial),
        algorithm,
        (RespellsIssuer ? issuer with { UnitType = Printable } : issuer).Subject,
        Sequence(NotBefore, NotAfter),
        Subject,
        Key.Public(KeyForm),
        HasUniqueIds && Version > 1 ? [.. Value(0x81, [0, 1]), .. Value(0x82, [0, 2])] : [],
        Version < 3 && !KeepsExtensions ? [] : Tagged(3, Sequence(KeyIds(issuer).Concat(Extensions).Select(Encode)))),
        issuer.KeyForm));

    /// <summary>Signs a certificate or a revocation list.</summary>
    /// <param name="contents">Gets the identifier of the algorithm.</param>
    public byte[] Sign(Key key, Func<byte[], byte[]> contents, KeyForm signerForm = KeyForm.Usual)
    {
        string hash = Hash == "MD5" && !key.IsRsa ? "SHA1" : Hash;
        int? salt = key.Kind switch
        {
            KeyKind.RsaPss => Salt ?? 32,
            KeyKind.Rsa2048 or KeyKind.Rsa2049 or KeyKind.Rsa4096 => Salt,
            _ => null,
        };
        hash = key.Kind == KeyKind.Rsa512 || (salt is not null && hash is not ("SHA384" or "SHA512")) ? "SHA256" : hash;
        byte[] algorithm = Edit(Part.Algorithm, Algorithm(key, hash, salt)), signed = Edit(Part.Signed, contents(algorithm));
        byte[] signature = OpenSsl.Sign(key.Handle, key.IsRsa || key.IsEc ? hash : null, salt, signed);
        if (key.IsRsa && signerForm == KeyForm.ExponentOne)
            signature = key.ToPaddedDigest(signature);
        signature[^2] ^= IsSignatureDamaged ? (byte)1 : (byte)0;
        return Edit(Part.Envelope, Sequence(signed, algorithm, Bits(signature)));
    }

    public static byte[] Encode(Extension extension) =>
        Sequence(Oid(extension.Type), extension.IsCritical is { } isCritical ? Boolean(isCritical) : [], Octets(extension.Value));

    private IEnumerable<Extension> KeyIds(Blueprint issuer)
    {
        if (HasKeyId && !Extensions.Exists(static own => own.Type == "2.5.29.14"))
            yield return new Extension("2.5.29.14", null, Octets(KeyId));
        byte[] id = Value(0x80, IssuerHint == IssuerHint.WrongKeyId ? new byte[20] : issuer.KeyId);
        byte[] nameAndSerial = [.. Tagged(1, Tagged(4, issuer.Subject)), .. Value(0x82, issuer.Serial)];
        if (IssuerHint != IssuerHint.None)
        {
            yield return new Extension("2.5.29.35", null, Sequence(
                IssuerHint == IssuerHint.NameAndSerial ? [] : id, IssuerHint >= IssuerHint.NameAndSerial ? nameAndSerial : []));
        }
    }

    private byte[] Algorithm(Key key, string hash, int? salt)
    {
        int index = Array.IndexOf(["SHA256", "SHA384", "SHA512", "SHA224", "SHA1", "MD5"], hash);
        if (salt is { } bytes)
        {
            byte[] digest = Sequence(Oid($"2.16.840.1.101.3.4.2.{index + 1}"), SwapsNull ? [] : Null);
            return Sequence(Oid("1.2.840.113549.1.1.10"), Sequence(
                Tagged(0, digest), Tagged(1, Sequence(Oid("1.2.840.113549.1.1.8"), digest)), Tagged(2, Integer(bytes))));
        }
        string type = key switch
        {
            { IsRsa: true } => "1.2.840.113549.1.1." + ((string[])["11", "12", "13", "14", "5", "4"])[index],
            { IsEc: true } => "1.2.840.10045.4." + ((string[])["3.2", "3.3", "3.4", "3.1", "1"])[index],
            _ => key.Identifier,
        };
        return Sequence(Oid(type), key.IsRsa != SwapsNull ? Null : []);
    }
}
