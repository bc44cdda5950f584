using static Certificates.Generating.Blueprint;
using static Certificates.Generating.Der;

namespace Certificates.Generating;

/// <summary>Variations of the fields that certificates of every version have.</summary>
internal static class CertificateVariations
{
    private const string Cn = "2.5.4.3", Organization = "2.5.4.10";

    /// <summary>The users that a server has. A subject names one of them, or would if it were misread.</summary>
    public static IReadOnlyList<string> Users { get; } = [Plan.User, "bob", "R&D", "*.etcd.test", "Zoë", "ZoÃ«", "1234", "a, b+c=d"];

    public static IEnumerable<Variation> All() => ((string[])["root", "middle", "leaf"]).SelectMany(static of => (Variation[])
    [
        .. Subjects(new(of, "subject")), .. Keys(new(of, "key")), .. Signatures(new(of, "signature")), .. Serials(new(of, "serial")),
        .. Times(new(of, "time")), .. Versions(new(of, "version")),
    ]);

    private static Variation[] Subjects(Aspect a) =>
    [
        a.Usual("PrintableString", Named(CommonName(Plan.User, Printable))),
        a.Usual("& in a PrintableString", Named(CommonName("R&D", Printable))),
        a.Usual("* in a PrintableString", Named(CommonName("*.etcd.test", Printable))),
        a.Odd("_ in a PrintableString", Named(Name(Attribute(Organization, Printable, "a_b")), CommonName(Plan.User))),
        a.Usual("T61String", Named(CommonName(Plan.User, T61))),
        a.Usual("Latin-1 in a T61String", Named(CommonName("Zoë", T61))),
        a.Usual("UTF-8 in a T61String", Named(CommonName("ZoÃ«", T61))),
        a.Usual("BMPString", Named(CommonName("Zoë", Bmp))),
        a.Odd("BMPString with a terminator", Named(CommonName(Plan.User + "\0", Bmp))),
        a.Odd("BMPString with surrogates", Named(Name(Attribute(Organization, Bmp, "\U0001F511")), CommonName(Plan.User))),
        a.Usual("UTF8String beyond ASCII", Named(CommonName("Zoë"))),
        a.Odd("Latin-1 in a UTF8String", Named(Name(Sequence(Oid(Organization), Value(Utf8, [0x5A, 0xEB]))), CommonName(Plan.User))),
        a.Usual("IA5String", Named(CommonName(Plan.User, Ia5))),
        a.Odd("UTF-8 in an IA5String", Named(CommonName("Zoë", Ia5))),
        a.Usual("NumericString", Named(CommonName("1234", Numeric))),
        a.Odd("letters in a NumericString", Named(CommonName(Plan.User, Numeric))),
        a.Odd("VisibleString", Named(CommonName(Plan.User, Visible))),
        a.Odd("UniversalString", Named(CommonName(Plan.User, Universal))),
        a.Odd("an attribute that is not text", Named(Name(Sequence(Oid("2.5.4.45"), Bits([1, 2]))), CommonName(Plan.User))),
        a.Usual("two common names", Named(CommonName("bob"), CommonName(Plan.User))),
        a.Usual("two common names, reversed", Named(CommonName(Plan.User), CommonName("bob"))),
        a.Usual("an empty last common name", Named(CommonName(Plan.User), CommonName(""))),
        a.Usual("multi-valued", Named(Name(Attribute(Organization, Utf8, "bob"), Attribute(Cn, Utf8, Plan.User)))),
        a.Usual("multi-valued, unsorted", Named(Name(Attribute(Cn, Utf8, Plan.User), Attribute(Cn, Utf8, "bob")))),
        a.Usual("no common name", Named(Name(Attribute(Organization, Utf8, Plan.User)))),
        a.Usual("signs that need escapes", Named(CommonName("a, b+c=d"))),
        a.Usual("spaces around the name", Named(CommonName($" {Plan.User} "))),
        a.Usual("capitals", Named(CommonName("ALICE"))),
        a.Usual("a zero byte", Named(CommonName(Plan.User + "\0.example"))),
        a.Usual("a host name", Named(CommonName("localhost"))),
        a.Usual("Active Directory", Named(
            Name(Attribute("0.9.2342.19200300.100.1.25", Ia5, "test")), CommonName("Users", Printable), CommonName(Plan.User, Printable),
            Name(Attribute("1.2.840.113549.1.9.1", Ia5, "bob@etcd.test")))),
        a.Usual("long and private attributes", Named(
            Name(Attribute("2.5.4.6", Utf8, "Germany")), Name(Attribute("1.3.6.1.4.1.99999.1", Utf8, new string('x', 70))),
            CommonName(Plan.User))),
        .. a.Certificate == "leaf" ? [a.Usual("empty", static b => b with { Unit = null, Names = [] })] : (Variation[])[],
    ];

    private static Func<Blueprint, Blueprint> Named(params byte[][] names) => blueprint => blueprint with { Names = names };

    private static IEnumerable<Variation> Keys(Aspect a)
    {
        foreach (KeyKind kind in Enum.GetValues<KeyKind>().Skip(1))
        {
            Blueprint Change(Blueprint blueprint) => blueprint with { KeyKind = kind };
            yield return kind switch
            {
                KeyKind.Secp256k1 => a.Odd($"{kind}", Change),
                KeyKind.P224 or KeyKind.Rsa512 or KeyKind.RsaPss or KeyKind.Ed448 => a.Harmful($"{kind}", Change),
                KeyKind.Rsa2048 => a.Usual($"{kind}", Change) with { Weight = 8 * Variation.Usual },
                _ => a.Usual($"{kind}", Change),
            };
        }
        yield return a.Odd("a compressed point", static b => b with { KeyForm = KeyForm.Compressed });
        yield return a.Odd("an explicit curve", static b => b with { KeyForm = KeyForm.ExplicitCurve });
        yield return a.Odd("RSA without NULL", static b => b with { KeyKind = KeyKind.Rsa2048, KeyForm = KeyForm.NoParameters });
        if (a.Certificate != "leaf")
            yield return a.Odd("RSA with the exponent 1", static b => b with { KeyKind = KeyKind.Rsa2048, KeyForm = KeyForm.ExponentOne });
    }

    private static Variation[] Signatures(Aspect a) =>
    [
        a.Usual("SHA-384", static b => b with { Hash = "SHA384" }),
        a.Usual("SHA-512", static b => b with { Hash = "SHA512" }),
        a.Harmful("SHA-224", static b => b with { Hash = "SHA224" }),
        a.Harmful("SHA-1", static b => b with { Hash = "SHA1" }),
        ByRsa(a.Harmful("MD5", static b => b with { Hash = "MD5" })),
        ByRsa(a.Usual("PSS", static b => b with { Salt = 32 })),
        ByRsa(a.Usual("PSS with SHA-512", static b => b with { Salt = 64, Hash = "SHA512" })),
        ByRsa(a.Usual("PSS without NULL", static b => b with { Salt = 32, SwapsNull = true })),
        ByRsa(a.Harmful("PSS with a long salt", static b => b with { Salt = 94 })),
        a.Usual("NULL added or left out", static b => b with { SwapsNull = true }),
        a.Harmful("damaged", static b => b with { IsSignatureDamaged = true }),
        ByRsa(a.Odd("a digest as its algorithm", static b => b with
        {
            Edit = static (part, der) => part == Part.Algorithm ? Sequence(Oid("2.16.840.1.101.3.4.2.1"), Null) : der,
        })),
        a.Odd("an unused bit", static b => b with { Edit = static (part, der) => part == Part.Envelope ? WithUnusedBit(der) : der }),
    ];

    private static byte[] WithUnusedBit(byte[] der)
    {
        Element certificate = Element.Parse(der)!;
        byte[] signature = certificate.Children[2].Write();
        (signature[signature[1] < 0x80 ? 2 : 2 + (signature[1] & 0x7F)], signature[^1]) = (1, (byte)(signature[^1] & 0xFE));
        certificate.Children[2].Writer = (_, _) => signature;
        return certificate.Write();
    }

    /// <summary>Gives an RSA key to each CA whose key no variation has chosen.</summary>
    private static Variation ByRsa(Variation variation) => variation with
    {
        Apply = plan =>
        {
            variation.Apply(plan);
            (plan.Root, plan.Middle) = (Rsa(plan.Root), plan.Middle is null ? null : Rsa(plan.Middle));

            static Blueprint Rsa(Blueprint ca) => ca.KeyKind == KeyKind.P256 ? ca with { KeyKind = KeyKind.Rsa2048 } : ca;
        },
    };

    private static Variation[] Serials(Aspect a) =>
    [
        a.Usual("0", static b => b with { Serial = [0] }),
        a.Usual("1", static b => b with { Serial = [1] }),
        a.Usual("20 bytes and a sign", static b => b with { Serial = [0, .. Enumerable.Repeat((byte)0xC3, 18), .. b.Serial] }),
        a.Usual("32 bytes", static b => b with { Serial = [.. b.Serial, .. new byte[30]] }),
        a.Odd("negative", static b => b with { Serial = [0x9C, .. b.Serial] }),
        a.Odd("a leading zero", static b => b with { Serial = [0, .. b.Serial] }),
    ];

    private static Variation[] Times(Aspect a) =>
    [
        a.Harmful("expired", static b => b with { NotAfter = Time(-1) }),
        a.Harmful("not yet valid", static b => b with { NotBefore = Time(1) }),
        a.Usual("a century", static b => b with { NotAfter = Time(36_500, GeneralizedTime) }),
        a.Usual("no end", static b => b with { NotAfter = Text(GeneralizedTime, "99991231235959Z") }),
        a.Usual("from 1950 to 2049", static b =>
            b with { NotBefore = Text(UtcTime, "500101000000Z"), NotAfter = Text(UtcTime, "491231235959Z") }),
        a.Usual("from the year 1", static b => b with { NotBefore = Text(GeneralizedTime, "00010101000000Z") }),
        a.Usual("GeneralizedTime before 2050", static b =>
            b with { NotBefore = Time(-2, GeneralizedTime), NotAfter = Time(9, GeneralizedTime) }),
        a.Odd("no seconds", static b => b with { NotAfter = Time(9, UtcTime, "yyMMddHHmm'Z'") }),
        a.Odd("a time zone", static b => b with { NotAfter = Time(9, UtcTime, "yyMMddHHmmss'+0100'") }),
        a.Odd("a fraction of a second", static b => b with { NotAfter = Time(9, GeneralizedTime, "yyyyMMddHHmmss'.5Z'") }),
    ];

    private static Variation[] Versions(Aspect a) =>
    [
        a.Usual("1", static b => b with { Version = 1 }),
        a.Harmful("2", static b => b with { Version = 2, HasUniqueIds = true }),
        a.Usual("1 with extensions", static b => b with { Version = 1, KeepsExtensions = true }),
        a.Usual("2 with extensions", static b => b with { Version = 2, KeepsExtensions = true }),
        a.Usual("3 with unique identifiers", static b => b with { HasUniqueIds = true }),
    ];
}
