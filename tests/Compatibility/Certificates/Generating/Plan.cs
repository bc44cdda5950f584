using System.Text;
using static Certificates.Generating.Der;
using static Certificates.Generating.X509;

namespace Certificates.Generating;

/// <summary>The flag that limits who may call.</summary>
internal enum Allowed
{
    Everybody,
    CommonName,
    Hostname,
}

/// <summary>What variations change. Unchanged, it is a root and a leaf as cfssl makes them, good for every role.</summary>
internal sealed class Plan(string id)
{
    public const string User = "alice", Hostname = "node.etcd.test";

    public Blueprint Root { get; set; } = Authority("root", id, 0x11);

    /// <summary>The leaf's issuer, if that is not the root.</summary>
    public Blueprint? Middle { get; set; }

    /// <summary>A CA between the root and <see cref="Middle"/>.</summary>
    public Blueprint? Upper { get; set; }

    public Blueprint Leaf { get; set; } = new Blueprint("leaf", id, [0x44, 1]) { Names = [Blueprint.CommonName(User)] }
        .WithKeyUsage(Signature | Encipherment).WithUsages(ServerAuth, ClientAuth).With(BasicConstraints, Sequence(), isCritical: true)
        .WithNames(Dns("localhost"), Dns(Hostname), Loopback);

    /// <summary>They run after the certificates are signed.</summary>
    public List<Action<Material>> Steps { get; } = [];

    public PemFile CertFile { get; } = new();

    public PemFile KeyFile { get; } = new();

    public PemFile CaFile { get; } = new();

    public Func<Key, PemBlock[]> KeyBlocks { get; set; } = static key => [PemBlock.Traditional(key)];

    public RevocationPlan Revocation { get; } = new();

    public bool IsTls12 { get; set; }

    /// <summary>What diallers call the server.</summary>
    public string Host { get; set; } = "127.0.0.1";

    public Allowed Allowed { get; set; }

    /// <summary>The caller connects a second time, and sends only its leaf.</summary>
    public bool CallsAgain { get; set; }

    public Blueprint NeedMiddle() => Middle ??= Authority("middle", id, 0x22);

    public Blueprint Authority(string label, byte serial) => Authority(label, id, serial);

    private static Blueprint Authority(string label, string id, byte serial) =>
        new Blueprint(label, id, [serial, 1]) { Names = [Blueprint.CommonName(label)] }.WithKeyUsage(CertSign | CrlSign).AsCa();
}

internal sealed record PemBlock(string Label, byte[] Bytes, string Headers = "")
{
    public static PemBlock Of(Issued certificate) => new("CERTIFICATE", certificate.Bytes);

    public static PemBlock Traditional(Key key, KeyForm form = KeyForm.Usual) => key switch
    {
        { IsEc: true } => new("EC PRIVATE KEY", key.Traditional(form)),
        { IsRsa: true, Kind: not KeyKind.RsaPss } => new("RSA PRIVATE KEY", key.Traditional()),
        _ => Pkcs8(key),
    };

    public static PemBlock Pkcs8(Key key, KeyForm form = KeyForm.NoParameters) => new("PRIVATE KEY", key.Pkcs8(key.Traditional(form)));
}

/// <summary>How blocks become a file.</summary>
internal sealed class PemFile
{
    public Func<Material, PemBlock[], PemBlock[]> Blocks { get; set; } = static (_, blocks) => blocks;

    public int LineLength { get; set; } = 64;

    public string BeforeEach { get; set; } = "";

    public Func<string, string> Edit { get; set; } = static text => text;

    public Encoding Encoding { get; set; } = Encoding.UTF8;

    /// <summary>Only we read this layout. Go gets the same blocks in the usual layout, so that the verdicts must still be equal.</summary>
    public bool IsOnlyForUs { get; set; }

    public byte[] Write(Material material, IEnumerable<PemBlock> blocks, bool isForGo) => isForGo && IsOnlyForUs
        ? new PemFile { Blocks = Blocks }.Write(material, blocks, isForGo)
        : Encoding.GetBytes(Edit(string.Concat(Blocks(material, [.. blocks]).Select(Write))));

    private string Write(PemBlock block) => $"{BeforeEach}-----BEGIN {block.Label}-----\n{block.Headers}"
        + string.Concat(Convert.ToBase64String(block.Bytes).Chunk(LineLength).Select(static line => new string(line) + "\n"))
        + $"-----END {block.Label}-----\n";
}

/// <summary>A revocation list (RFC 5280 §5.1). Unchanged, it is DER and lists a serial that no certificate has.</summary>
internal sealed class RevocationPlan
{
    public Func<Material, IEnumerable<Issued>> Revoked { get; set; } = static _ => [];

    public bool IsEmpty { get; set; }

    public bool IsVersion1 { get; set; }

    public int EndsInDays { get; set; } = 30;

    public bool IsFromStranger { get; set; }

    /// <summary>Null for DER.</summary>
    public PemFile? Pem { get; set; }

    public byte[] Write(Material material, bool isForGo)
    {
        Blueprint issuer = IsFromStranger ? material.Plan.Authority("stranger", 0x55) : material.Issuer.Blueprint;
        byte[] reason = IsVersion1 ? [] : Sequence(Blueprint.Encode(new Extension("2.5.29.21", null, [10, 1, 1])));
        IEnumerable<byte[]> serials = Revoked(material).Select(static one => one.Blueprint.Serial).Prepend([0x7E, 0x7E]);
        byte[] list = new Blueprint("list", null, []).Sign(issuer.Key, algorithm => Sequence(
            IsVersion1 ? [] : Integer(1), algorithm, issuer.Subject, Blueprint.Time(-3), Blueprint.Time(EndsInDays),
            IsEmpty ? [] : Sequence(serials.Select(serial => Sequence(Value(2, serial), Blueprint.Time(-3), reason))),
            IsVersion1 ? [] : Tagged(0, Sequence(Blueprint.Encode(new Extension("2.5.29.20", null, Integer(1)))))));
        return Pem?.Write(material, [new PemBlock("X509 CRL", list)], isForGo) ?? list;
    }
}
