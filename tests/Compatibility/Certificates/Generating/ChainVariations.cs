using static Certificates.Generating.Variation;

namespace Certificates.Generating;

/// <summary>Variations of which CAs there are, what is sent, what is trusted, and how the certificates are used.</summary>
internal static class ChainVariations
{
    public static IEnumerable<Variation> All() => [.. Shapes(), .. Issuers(), .. Trust(), .. Extras(), .. Orders(), .. Uses()];

    private static Variation[] Shapes() =>
    [
        new("chain depth", "one intermediate", 4 * Usual, static plan => plan.NeedMiddle()),
        new("chain depth", "two intermediates", 3 * Usual, Deepen),
        new("chain depth", "the leaf has its issuer's subject", Usual, static plan =>
            plan.Leaf = Namesake(plan.Leaf, plan.Middle ?? plan.Root)),
        new("chain depth", "the middle has the root's subject", Usual, static plan => plan.Middle = Namesake(plan.NeedMiddle(), plan.Root)),
        new("chain depth", "the leaf has its issuer's key", Rare, static plan =>
            plan.Leaf = plan.Leaf with { KeyKind = (plan.Middle ?? plan.Root).KeyKind, KeyOwner = (plan.Middle ?? plan.Root).KeyOwner }),
        new("chain depth", "the issuer's name in another string type", Harmful, static plan =>
            plan.Leaf = plan.Leaf with { RespellsIssuer = true }),
    ];

    private static Variation[] Issuers() =>
    [
        Below("chain middle", "re-issued", Usual, static m => m.Sent[1] = Again(m)),
        Below("chain middle", "expired, then renewed", Usual, static m => m.Sent.Insert(1, Again(m, isExpired: true))),
        Below("chain middle", "renewed, then expired", Usual, static m => m.Sent.Insert(2, Again(m, isExpired: true))),
        Below("chain middle", "first with another key", Usual, static m => m.Sent.Insert(1, Rekeyed(m.Issuer).SignedBy(m.AboveIssuer))),
        Below("chain middle", "first cross-signed by a stranger", Usual, static m => m.Sent.Insert(1, Crossed(m.Issuer, Stranger(m)))),
        Below("chain middle", "first self-signed", Usual, static m => m.Sent.Insert(1, Crossed(m.Issuer, m.Issuer.Blueprint))),
        Below("chain middle", "left out", Harmful, static m => m.Sent.RemoveAt(1)),
    ];

    private static Variation[] Trust() =>
    [
        Step("trust", "the re-issued root", 2 * Usual, static m => m.Trusted[0] = SelfSigned(Renewed(m.Root))),
        Step("trust", "the expired and the renewed root", Usual, static m =>
            m.Trusted.Insert(0, SelfSigned(Renewed(m.Root, isExpired: true)))),
        Step("trust", "first the root with another key", Usual, static m => m.Trusted.Insert(0, SelfSigned(Rekeyed(m.Root)))),
        Step("trust", "the root twice", Usual, static m => m.Trusted.Add(m.Root)),
        Step("trust", "also a weak stranger", Usual, static m =>
            m.Trusted.Insert(0, SelfSigned(Stranger(m) with { KeyKind = KeyKind.Rsa1024, Hash = "MD5", Version = 1 }))),
        Step("trust", "a CA that cross-signed the root", 2 * Usual, static m =>
        {
            m.Trusted[0] = SelfSigned(Stranger(m));
            m.Sent.Add(Crossed(m.Root, Stranger(m)));
        }),
        Step("trust", "the root, cross-signed by an expired CA", Usual, static m =>
        {
            m.Trusted.Insert(0, SelfSigned(Stranger(m) with { NotAfter = Blueprint.Time(-1) }));
            m.Sent.Add(Crossed(m.Root, Stranger(m)));
        }),
        Step("trust", "two CAs that signed each other", Rare, static m =>
        {
            m.Trusted[0] = Crossed(m.Root, Stranger(m));
            m.Sent.AddRange([m.Trusted[0], Stranger(m).SignedBy(m.Root.Blueprint)]);
        }),
        Below("trust", "only the middle", Usual, static m => m.Trusted[0] = m.Issuer),
        Below("trust", "the middle, which is not sent", Usual, static m =>
        {
            m.Trusted.Add(m.Issuer);
            m.Sent.RemoveRange(1, m.Sent.Count - 1);
        }),
        Below("trust", "also the expired middle", Usual, static m => m.Trusted.Add(Again(m, isExpired: true))),
        Step("trust", "only the leaf", Usual, static m => m.Trusted[0] = m.Sent[0]),
        Step("trust", "the self-signed leaf", Usual, static m => m.Trusted[0] = m.Sent[0] = SelfSigned(m.Plan.Leaf)),
        Step("trust", "only the root with another key", Harmful, static m => m.Trusted[0] = SelfSigned(Rekeyed(m.Root))),
        Step("trust", "only a stranger", Harmful, static m => m.Trusted[0] = SelfSigned(Stranger(m))),
    ];

    private static Variation[] Extras() =>
    [
        Step("chain extra", "the root", 4 * Usual, static m => m.Sent.Add(m.Root)),
        Step("chain extra", "the expired root", Usual, static m => m.Sent.Add(SelfSigned(Renewed(m.Root, isExpired: true)))),
        Step("chain extra", "the leaf again", Usual, static m => m.Sent.Insert(1, m.Sent[0])),
        Step("chain extra", "everything twice", Usual, static m => m.Sent.AddRange([.. m.Sent])),
        Step("chain extra", "a stranger", Usual, static m => m.Sent.Insert(1, SelfSigned(Stranger(m)))),
        Step("chain extra", "30 strangers first", Rare, static m => m.Sent.InsertRange(
            1, Enumerable.Range(0, 30).Select(n => SelfSigned(Stranger(m) with { Names = [Blueprint.CommonName($"stranger {n}")] })))),
        Step("chain extra", "a stranger on an unknown curve", 1, static m =>
            m.Sent.Add(SelfSigned(Stranger(m) with { KeyKind = KeyKind.Secp256k1 }))),
        Step("chain extra", "a stranger with a negative serial", 1, static m =>
            m.Sent.Add(SelfSigned(Stranger(m) with { Serial = [0x9C] }))),
        Step("chain extra", "a stranger with Ed448", Rare, static m =>
            m.Sent.Add(SelfSigned(Stranger(m) with { KeyKind = KeyKind.Ed448 }))),
    ];

    private static Variation[] Orders() =>
    [
        new("chain order", "the CAs reversed", 2 * Usual, static plan =>
        {
            Deepen(plan);
            plan.Steps.Add(static m => m.Sent.Reverse(1, m.Sent.Count - 1));
        }),
        Below("chain order", "the leaf last", 1, static m => m.Sent.Reverse()),
    ];

    private static Variation[] Uses() =>
    [
        new("use version", "TLS 1.2", Usual, static plan => plan.IsTls12 = true),
        new("use host", "localhost", Usual, static plan => plan.Host = "localhost"),
        new("use flag", "allowed common name", Usual, static plan => plan.Allowed = Allowed.CommonName),
        new("use flag", "allowed host name", Usual, static plan => plan.Allowed = Allowed.Hostname),
        new("use again", "with the leaf alone", Usual, static plan => plan.CallsAgain = true),
    ];

    private static Variation Step(string group, string choice, int weight, Action<Material> step) =>
        new(group, choice, weight, plan => plan.Steps.Add(step));

    /// <summary>A step that needs an intermediate.</summary>
    private static Variation Below(string group, string choice, int weight, Action<Material> step) => new(group, choice, weight, plan =>
    {
        plan.NeedMiddle();
        plan.Steps.Add(step);
    });

    private static void Deepen(Plan plan) => (plan.Middle, plan.Upper) = (plan.NeedMiddle(), plan.Authority("upper", 0x33));

    private static Blueprint Namesake(Blueprint one, Blueprint of) => one with { Unit = of.Unit, Names = of.Names };

    private static Blueprint Stranger(Material material) => material.Plan.Authority("stranger", 0x55);

    private static Issued SelfSigned(Blueprint blueprint) => blueprint.SignedBy(blueprint);

    private static Issued Again(Material material, bool isExpired = false) =>
        Renewed(material.Issuer, isExpired).SignedBy(material.AboveIssuer);

    private static Issued Crossed(Issued ca, Blueprint by) =>
        (ca.Blueprint with { Label = "cross-signed " + ca.Blueprint.Label, Serial = [0x66, 1] }).SignedBy(by);

    private static Blueprint Rekeyed(Issued ca) =>
        ca.Blueprint with { Label = "rekeyed " + ca.Blueprint.Label, Serial = [0x66, 2], KeyKind = KeyKind.P256, KeyOwner = "other" };

    /// <summary>The same name and key with another serial.</summary>
    private static Blueprint Renewed(Issued ca, bool isExpired = false) => ca.Blueprint with
    {
        Label = (isExpired ? "expired " : "re-issued ") + ca.Blueprint.Label,
        Serial = [0x66, isExpired ? (byte)3 : (byte)4],
        NotAfter = Blueprint.Time(isExpired ? -1 : 700),
    };
}
