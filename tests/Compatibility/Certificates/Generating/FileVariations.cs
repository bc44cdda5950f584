using System.Text;
using static Certificates.Generating.Der;
using static Certificates.Generating.Variation;

namespace Certificates.Generating;

/// <summary>Variations of how certificates, keys and revocation lists are written to files.</summary>
internal static class FileVariations
{
    public static IEnumerable<Variation> All() =>
    [
        .. Texts("cert file", static plan => plan.CertFile), .. Blocks("cert file", static plan => plan.CertFile),
        .. Texts("key file", static plan => plan.KeyFile), .. KeyBlocks(), .. KeyEncodings(),
        .. Texts("ca file", static plan => plan.CaFile).Concat(Blocks("ca file", static plan => plan.CaFile))
            .Select(static one => one with { SpoilsServer = true }),
        .. Revocations(), .. Lists(),
    ];

    private static Variation[] Texts(string file, Func<Plan, PemFile> of)
    {
        return
        [
            Edit("CRLF", Usual, static text => text.ReplaceLineEndings("\r\n")),
            Edit("no final line break", Usual, static text => text.TrimEnd()),
            Edit("spaces at the ends of lines", Rare, static text => text.ReplaceLineEndings(" \t\n")),
            Edit("empty lines", Rare, static text => text.ReplaceLineEndings("\n\n")),
            Edit("a final zero byte", Rare, static text => text + "\0"),
            Edit("a cut block at the end", Rare, static text => text + "-----BEGIN CERTIFICATE-----\nMIIB\n"),
            Edit("a cut block at the start", Rare, static text => "-----BEGIN CERTIFICATE-----\nMIIB\n" + text),
            Set("a byte order mark", Rare, static pem => (pem.Edit, pem.IsOnlyForUs) = (Marked, true)),
            Edit("indented", 1, static text => "  " + text.ReplaceLineEndings("\n  ")),
            Edit("no line break between blocks", 1, static text => text.Replace("-----\n-----", "----------", StringComparison.Ordinal)),
            Edit("spaces for line breaks", 1, static text => text.ReplaceLineEndings(" ")),
            Set("lines of 76", Usual, static pem => pem.LineLength = 76),
            Set("one long line", Usual, static pem => pem.LineLength = 1 << 20),
            Set("bag attributes", Usual, static pem => pem.BeforeEach = "Bag Attributes\n    localKeyID: 01 00\nsubject=CN = Zoë\n"),
            Set("comments in Latin-1", Rare, static pem => (pem.BeforeEach, pem.Encoding) = ("# Zoë -----\n", Encoding.Latin1)),
            Set("UTF-16", Rare, static pem => (pem.Edit, pem.Encoding, pem.IsOnlyForUs) = (Marked, Encoding.Unicode, true)),
        ];

        static string Marked(string text) => "\uFEFF" + text;

        Variation Edit(string choice, int weight, Func<string, string> edit) => Set(choice, weight, pem => pem.Edit = edit);

        Variation Set(string choice, int weight, Action<PemFile> change) => new(file + " text", choice, weight, plan => change(of(plan)));
    }

    private static Variation[] Blocks(string file, Func<Plan, PemFile> of)
    {
        return
        [
            Set("headers", Rare, static (_, all) => [.. all.Select(static one => one with { Headers = "Comment: etcd\n\n" })]),
            Set("the key first", Rare, static (m, all) => [PemBlock.Traditional(m.Key), .. all]),
            Set("the key last", Rare, static (m, all) => [.. all, PemBlock.Pkcs8(m.Key)]),
            Set("DH parameters last", Rare, static (_, all) => [.. all, new("DH PARAMETERS", Sequence(Integer(23), Integer(2)))]),
            Set("a block that is not a certificate", 1, static (_, all) => [.. all, new("CERTIFICATE", Sequence(Integer(1)))]),
            Set("bytes after the last certificate", 1, static (_, all) =>
                [.. all[..^1], all[^1] with { Bytes = [.. all[^1].Bytes, 0, 0] }]),
            Set("the label X509 CERTIFICATE", 1, static (_, all) => [.. all[..^1], all[^1] with { Label = "X509 CERTIFICATE" }]),
            Set("the label TRUSTED CERTIFICATE", 1, static (_, all) => [.. all[..^1], all[^1] with { Label = "TRUSTED CERTIFICATE" }]),
            Set("OpenSSL's trust settings", 1, static (_, all) =>
                [.. all[..^1], new("TRUSTED CERTIFICATE", [.. all[^1].Bytes, .. Sequence(Sequence(Oid(X509.ServerAuth)))])]),
        ];

        Variation Set(string choice, int weight, Func<Material, PemBlock[], PemBlock[]> blocks) =>
            new(file + " blocks", choice, weight, plan => of(plan).Blocks = blocks);
    }

    private static Variation[] KeyBlocks()
    {
        return
        [
            Set("headers", Rare, static (_, all) => [all[0] with { Headers = "Comment: etcd\n\n" }]),
            Set("EC parameters first", Usual, static (m, all) => [new("EC PARAMETERS", Oid(m.Key.Identifier)), .. all]),
            Set("the certificates first", Usual, static (m, all) => [.. m.Sent.Select(PemBlock.Of), .. all]),
            Set("the public key first", Rare, static (m, all) => [new("PUBLIC KEY", m.Key.Public()), .. all]),
            Set("another key last", Rare, static (_, all) => [.. all, PemBlock.Traditional(Key.Of(KeyKind.P256, "other"))]),
            Set("another key first", 1, static (_, all) => [PemBlock.Traditional(Key.Of(KeyKind.P256, "other")), .. all]),
            Set("bytes after the key", Rare, static (_, all) => [all[0] with { Bytes = [.. all[0].Bytes, 0, 0] }]),
            .. ((string[])["PRIVATE KEY", "RSA PRIVATE KEY", "EC PRIVATE KEY", "ECDSA PRIVATE KEY", "ED25519 PRIVATE KEY"])
                .Select(static label => Set($"the label {label}", Rare, (_, all) => [all[0] with { Label = label }])),
        ];

        static Variation Set(string choice, int weight, Func<Material, PemBlock[], PemBlock[]> blocks) =>
            new("key file blocks", choice, weight, plan => plan.KeyFile.Blocks = blocks);
    }

    private static Variation[] KeyEncodings()
    {
        return
        [
            Set("PKCS#8", 4 * Usual, static key => PemBlock.Pkcs8(key)),
            Set("PKCS#8 with the curve twice", Usual, static key => PemBlock.Pkcs8(key, KeyForm.Usual)),
            Set("PKCS#8 without the public key", Usual, static key => PemBlock.Pkcs8(key, KeyForm.NoPublicKey)),
            Set("PKCS#8 with Windows' attributes", Usual, static key => new("PRIVATE KEY", key.Pkcs8(
                key.Traditional(), more: Tagged(0, Sequence(Oid(X509.KeyUsage), Value(0x31, Bits([0x10]))))))),
            Set("PKCS#8 of version 2", Usual, static key =>
                new("PRIVATE KEY", key.Pkcs8(key.Traditional(), 1, Value(0x81, [0], key.PublicBits())))),
            Set("SEC 1 without the public key", Usual, static key => PemBlock.Traditional(key, KeyForm.NoPublicKey)),
            Set("SEC 1 with a compressed point", Usual, static key => PemBlock.Traditional(key, KeyForm.Compressed)),
            Set("SEC 1 with a leading zero", Usual, static key => PemBlock.Traditional(key, KeyForm.Padded)),
            Set("SEC 1 without parameters", 1, static key => PemBlock.Traditional(key, KeyForm.NoParameters)),
            Set("SEC 1 with an explicit curve", 1, static key => PemBlock.Traditional(key, KeyForm.ExplicitCurve)),
        ];

        static Variation Set(string choice, int weight, Func<Key, PemBlock> block) =>
            new("key file encoding", choice, weight, plan => plan.KeyBlocks = key => [block(key)]);
    }

    private static Variation[] Revocations() =>
    [
        new("crl lists", "nothing", Usual, static plan => plan.Revocation.IsEmpty = true),
        new("crl lists", "the leaf", Usual, static plan => plan.Revocation.Revoked = static m => [m.Sent[0]]),
        new("crl lists", "the leaf's issuer", 2 * Usual, static plan => plan.Revocation.Revoked = static m => [m.Issuer]),
        new("crl lists", "the last that is sent", 2 * Usual, static plan => plan.Revocation.Revoked = static m =>
            m.Sent.Skip(1).TakeLast(1)),
        new("crl lists", "what is trusted", 2 * Usual, static plan => plan.Revocation.Revoked = static m => m.Trusted),
    ];

    private static Variation[] Lists() =>
    [
        new("crl form", "PEM", 2 * Usual, static plan => plan.Revocation.Pem = new()),
        new("crl form", "PEM with CRLF", Usual, static plan =>
            plan.Revocation.Pem = new() { Edit = static text => text.ReplaceLineEndings("\r\n") }),
        new("crl form", "PEM after text", Rare, static plan =>
            plan.Revocation.Pem = new() { BeforeEach = "Issuer: a\n", IsOnlyForUs = true }),
        new("crl form", "version 1", Usual, static plan => plan.Revocation.IsVersion1 = true),
        new("crl form", "expired", Usual, static plan => plan.Revocation.EndsInDays = -1),
        new("crl form", "from a stranger", Usual, static plan => plan.Revocation.IsFromStranger = true),
    ];
}
