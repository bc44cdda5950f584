using static Certificates.Generating.Der;
using static Certificates.Generating.X509;

namespace Certificates.Generating;

/// <summary>Variations of the extensions.</summary>
internal static class ExtensionVariations
{
    private const string Policy = "1.3.6.1.4.1.99999.2", OtherPolicy = "1.3.6.1.4.1.99999.3", AnyPolicy = "2.5.29.32.0";

    public static IEnumerable<Variation> All() =>
    [
        .. LeafUsages(new("leaf", "key usage")), .. LeafConstraints(new("leaf", "basic constraints")), .. Names(new("leaf", "names")),
        .. ((string[])["root", "middle"]).SelectMany(static of => (Variation[])
        [
            .. CaUsages(new(of, "key usage")), .. CaConstraints(new(of, "basic constraints")),
            .. NameConstraints(new(of, "name constraints")),
            new Aspect(of, "names").Usual("a name", static b => b.WithNames(Dns("ca.example"))),
        ]),
        .. ((string[])["root", "middle", "leaf"]).SelectMany(static of => (Variation[])
        [
            .. ExtendedUsages(new(of, "extended usage")), .. KeyIds(new(of, "key identifiers")), .. Policies(new(of, "policies")),
            .. Others(new(of, "extension")),
        ]),
    ];

    private static Variation[] LeafUsages(Aspect a) =>
    [
        a.Usual("none", static b => b.Without(KeyUsage)),
        a.Usual("digitalSignature", static b => b.WithKeyUsage(Signature)),
        a.Usual("keyEncipherment", static b => b.WithKeyUsage(Encipherment)),
        a.Usual("keyAgreement", static b => b.WithKeyUsage(Agreement)),
        a.Usual("nonRepudiation", static b => b.WithKeyUsage(NonRepudiation)),
        a.Usual("keyCertSign", static b => b.WithKeyUsage(CertSign)),
        a.Odd("no bit", static b => b.WithKeyUsage(0)),
        a.Usual("trailing zeros", static b => b.With(KeyUsage, Bits([Signature | Encipherment, 0]))),
        a.Odd("unused bits that are set", static b => b.With(KeyUsage, Bits([Signature | 1], unused: 5))),
    ];

    private static Variation[] CaUsages(Aspect a) =>
    [
        a.Usual("none", static b => b.Without(KeyUsage)),
        a.Usual("keyCertSign", static b => b.WithKeyUsage(CertSign)),
        a.Usual("as kubeadm", static b => b.WithKeyUsage(Signature | Encipherment | CertSign)),
        a.Harmful("no keyCertSign", static b => b.WithKeyUsage(Signature | CrlSign)),
        a.Odd("no bit", static b => b.WithKeyUsage(0)),
        a.Usual("trailing zeros", static b => b.With(KeyUsage, Bits([CertSign, 0]))),
    ];

    private static Variation[] LeafConstraints(Aspect a) =>
    [
        a.Usual("none", static b => b.Without(BasicConstraints)),
        a.Usual("a CA", static b => b.AsCa()),
        a.Usual("FALSE spelled out", static b => b.With(BasicConstraints, Sequence(Boolean(false)))),
        a.Usual("a path length", static b => b.With(BasicConstraints, Sequence(Integer(0)))),
    ];

    private static Variation[] CaConstraints(Aspect a) =>
    [
        a.Harmful("none", static b => b.Without(BasicConstraints)),
        a.Harmful("not a CA", static b => b.With(BasicConstraints, Sequence())),
        a.Usual("not critical", static b => b.AsCa(isCritical: null)),
        a.Usual("path length 0", static b => b.AsCa(0)),
        a.Usual("path length 1", static b => b.AsCa(1)),
        a.Usual("the largest path length", static b => b.AsCa(int.MaxValue)),
        a.Odd("path length -1", static b => b.AsCa(-1)),
        a.Odd("TRUE as 1", static b => b.With(BasicConstraints, Sequence([1, 1, 1]))),
    ];

    private static Variation[] ExtendedUsages(Aspect a) =>
    [
        a.Certificate == "leaf"
            ? a.Usual("none", static b => b.Without(Usages))
            : a.Usual("both", static b => b.WithUsages(ServerAuth, ClientAuth)),
        a.Usual("serverAuth", static b => b.WithUsages(ServerAuth)),
        a.Usual("clientAuth", static b => b.WithUsages(ClientAuth)),
        a.Usual("any", static b => b.WithUsages(AnyUsage)),
        a.Usual("critical, with others", static b => b.WithUsages("1.3.6.1.4.1.311.20.2.2", ClientAuth, ServerAuth).Marked(Usages, true)),
        a.Harmful("codeSigning", static b => b.WithUsages("1.3.6.1.5.5.7.3.3")),
        a.Harmful("server gated", static b => b.WithUsages("1.3.6.1.4.1.311.10.3.3", "2.16.840.1.113730.4.1")),
        a.Odd("an empty list", static b => b.WithUsages()),
    ];

    private static Variation[] Names(Aspect a) =>
    [
        a.Usual("none", static b => b.Without(AlternativeNames)),
        a.Usual("the address", static b => b.WithNames(Loopback)),
        a.Usual("localhost", static b => b.WithNames(Dns("localhost"))),
        a.Usual("capitals", static b => b.WithNames(Dns("LocalHost"), Dns("NODE.etcd.test"), Loopback)),
        a.Usual("a wildcard", static b => b.WithNames(Dns("*.etcd.test"), Loopback)),
        a.Usual("wildcards in other places", static b => b.WithNames(Dns("n*.etcd.test"), Dns("*.*.test"), Dns("*"), Loopback)),
        a.Odd("final dots", static b => b.WithNames(Dns("localhost."), Dns(Plan.Hostname + "."), Loopback)),
        a.Harmful("capitals without the address", static b => b.WithNames(Dns("LOCALHOST"))),
        a.Harmful("another address", static b => b.WithNames(Address("127.0.0.9"))),
        a.Harmful("another address and localhost", static b => b.WithNames(Address("127.0.0.9"), Dns("localhost"))),
        a.Harmful("the address as a DNS name", static b => b.WithNames(Dns("127.0.0.1"))),
        a.Usual("the address mapped to IPv6", static b => b.WithNames(Address("::ffff:127.0.0.1"))),
        a.Usual("critical", static b => b.Marked(AlternativeNames, true)),
        a.Usual("also IPv6", Also(Address("::1"))),
        a.Usual("also a SPIFFE ID", Also(Link("spiffe://etcd.test/ns/a"))),
        a.Usual("also a URN", Also(Link("urn:uuid:1234"))),
        a.Usual("also a URL with a port", Also(Link("https://bob@node.etcd.test:2379/a?b"))),
        a.Odd("also a URL with a space", Also(Link("https://a b/"))),
        a.Odd("also a URL with a final dot", Also(Link("https://etcd.test./"))),
        a.Odd("also an endpoint as a URI", Also(Link("127.0.0.1:2379"))),
        a.Usual("also a mailbox", Also(Mail("alice@etcd.test"))),
        a.Odd("also a mailbox without @", Also(Mail("alice"))),
        a.Usual("also a principal name", Also(Principal("alice@etcd.test"))),
        a.Usual("also a directory name and an identifier", Also(Tagged(4, Sequence(Blueprint.CommonName("bob"))), Value(0x88, [42, 3]))),
        a.Usual("also an underscore and a port", Also(Dns("_etcd._tcp.etcd.test"), Dns("node.etcd.test:2379"))),
        a.Odd("also an empty name", Also(Dns(""))),
        a.Odd("also a name with a space", Also(Dns(" b.etcd.test"))),
        a.Odd("also a name beyond ASCII", Also(Dns("zoë.etcd.test"))),
        a.Odd("also an address with a mask", Also(Address("127.0.0.0", "255.0.0.0"))),
        a.Usual("also 600 names", Also([.. Enumerable.Range(0, 600).Select(static n => Dns($"member-{n}.etcd.test"))])),
        a.Harmful("a critical principal name", static b => b.With(AlternativeNames, Sequence(Principal("alice@etcd.test")), true)),
        a.Odd("an empty list", static b => b.WithNames()),
    ];

    private static Func<Blueprint, Blueprint> Also(params byte[][] names) =>
        blueprint => blueprint.WithNames([Dns("localhost"), Dns(Plan.Hostname), Loopback, .. names]);

    private static Variation[] NameConstraints(Aspect a) =>
    [
        a.Usual("the domains", static b => b.Constrained([Dns("localhost"), Dns("Etcd.test")], [])),
        a.Usual("below the domain", static b => b.Constrained([Dns("localhost"), Dns(".etcd.test")], [], isCritical: null)),
        a.Usual("the network", static b => b.Constrained([Address("127.0.0.0", "255.0.0.0")], [])),
        a.Usual("mailboxes and URIs", static b => b.Constrained([Mail("etcd.test"), Link("etcd.test")], [])),
        a.Usual("not other domains", static b => b.Constrained([], [Dns("example"), Mail(".example"), Link(".example")])),
        a.Usual("not IPv6", static b => b.Constrained([], [Address("::", "::")])),
        a.Usual("not one host", static b => b.Constrained([], [Dns("secret.etcd.test")])),
        a.Usual("a directory name", static b => b.Constrained([Tagged(4, Sequence(Blueprint.CommonName("bob")))], [], isCritical: null)),
        a.Usual("empty names, as Microsoft's CA", static b => b.Constrained([Dns(""), Mail(""), Link(""), Principal("")], [], null)),
        a.Harmful("a critical directory name", static b => b.Constrained([Tagged(4, Sequence()), Dns("localhost"), Dns("test")], [])),
        a.Harmful("another domain", static b => b.Constrained([Dns("example")], [])),
        a.Harmful("another network", static b => b.Constrained([Address("10.0.0.0", "255.0.0.0")], [], isCritical: null)),
        a.Harmful("no DNS names", static b => b.Constrained([], [Dns("")])),
        a.Harmful("no addresses", static b => b.Constrained([], [Address("0.0.0.0", "0.0.0.0"), Address("::", "::")])),
        a.Odd("a wildcard", static b => b.Constrained([Dns("localhost"), Dns("*.etcd.test")], [])),
        a.Odd("a final dot", static b => b.Constrained([], [Dns("example.")])),
        a.Odd("a mailbox without a local part", static b => b.Constrained([Mail("@etcd.test")], [])),
        a.Odd("a whole URL", static b => b.Constrained([Link("https://etcd.test")], [])),
        a.Odd("an address as a URI", static b => b.Constrained([], [Link("10.0.0.1")])),
        a.Odd("a mask with gaps", static b => b.Constrained([Address("127.0.0.1", "255.0.0.255")], [])),
        a.Odd("empty", static b => b.Constrained([], [])),
        a.Odd("in the wrong order", static b =>
            b.With("2.5.29.30", Sequence(Tagged(1, Sequence(Dns("a.example"))), Tagged(0, Sequence(Dns("b.example")))), true)),
        a.Usual("the network and IPv6", static b => b.Constrained([Address("127.0.0.0", "255.0.0.0"), Address("::", "::")], [])),
    ];

    private static Variation[] KeyIds(Aspect a) =>
    [
        a.Usual("none", static b => b with { HasKeyId = false, IssuerHint = IssuerHint.None }),
        a.Usual("only the issuer's", static b => b with { HasKeyId = false }),
        a.Usual("its own by another method", static b => b.With("2.5.29.14", Octets([1, 2, 3, 4, 5, 6, 7, 8]))),
        a.Usual("a wrong one of the issuer", static b => b with { IssuerHint = IssuerHint.WrongKeyId }),
        a.Usual("issuer and serial", static b => b with { IssuerHint = IssuerHint.NameAndSerial }),
        a.Usual("key, issuer and serial", static b => b with { IssuerHint = IssuerHint.All }),
        a.Odd("critical", static b => b.With("2.5.29.14", Octets([1, 2, 3, 4]), isCritical: true)),
    ];

    private static Variation[] Policies(Aspect a) =>
    [
        a.Usual("one", static b => b.WithPolicies(Policy)),
        a.Usual("any", static b => b.WithPolicies(AnyPolicy)),
        a.Usual("critical, with a statement", static b => b.With(
            "2.5.29.32", Sequence(Sequence(Oid(Policy), Sequence(Sequence(Oid("1.3.6.1.5.5.7.2.1"), Text(Ia5, "http://127.0.0.1:1/cps"))))),
            true)),
        a.Odd("a UUID", static b => b.WithPolicies("2.25.329800735698586629295641978511506172918")),
        a.Odd("twice the same", static b => b.WithPolicies(Policy, Policy)),
        a.Harmful("required", static b => b.WithPolicies(Policy).RequiringPolicy(0)),
        a.Usual("required further down", static b => b.WithPolicies(Policy).RequiringPolicy(3)),
        a.Usual("mapped", static b =>
            b.WithPolicies(OtherPolicy).With("2.5.29.33", Sequence(Sequence(Oid(OtherPolicy), Oid(Policy))), true)),
        a.Harmful("mapped to any", static b => b.WithPolicies(Policy).With("2.5.29.33", Sequence(Sequence(Oid(Policy), Oid(AnyPolicy))))),
        a.Usual("any is inhibited", static b => b.WithPolicies(AnyPolicy).With("2.5.29.54", Integer(0), isCritical: true)),
    ];

    private static Variation[] Others(Aspect a) =>
    [
        a.Usual("Microsoft's template", static b =>
            b.With("1.3.6.1.4.1.311.20.2", Text(Bmp, "WebServer")).With("1.3.6.1.4.1.311.21.1", Integer(0))),
        a.Usual("Netscape's type", static b =>
            b.With("2.16.840.1.113730.1.1", Bits([0x20], 5)).With("2.16.840.1.113730.1.13", Text(Ia5, "a"))),
        a.Usual("where the issuer is", static b => b.With("1.3.6.1.5.5.7.1.1", Access)),
        a.Usual("where the issuer is, with an umlaut", static b =>
            b.With("1.3.6.1.5.5.7.1.1", Sequence(Sequence(Oid("1.3.6.1.5.5.7.48.2"), Link("http://127.0.0.1:1/Müller"))))),
        a.Usual("where OCSP is, with an umlaut", static b =>
            b.With("1.3.6.1.5.5.7.1.1", Sequence(Sequence(Oid("1.3.6.1.5.5.7.48.1"), Link("http://127.0.0.1:1/Müller"))))),
        a.Odd("where the issuer is, critical", static b => b.With("1.3.6.1.5.5.7.1.1", Access, isCritical: true)),
        a.Odd("where the issuer is, as text", static b => b.With("1.3.6.1.5.5.7.1.1", Text(Ia5, "http://127.0.0.1:1/ca"))),
        a.Usual("where the list is", static b =>
            b.With("2.5.29.31", Sequence(Sequence(Tagged(0, Tagged(0, Link("ldap:///CN=a b?c"))))), true)),
        a.Odd("where the list is, relative", static b => b.With(
            "2.5.29.31", Sequence(Sequence(Tagged(0, Tagged(1, Blueprint.Attribute("2.5.4.3", Utf8, "list"))))))),
        a.Usual("not critical, spelled out", static b => b.Marked(KeyUsage, false)),
        a.Usual("private, not ASN.1", static b => b.With("1.3.6.1.4.1.99999.4", "text"u8.ToArray())),
        a.Odd("named by a UUID", static b => b.With("2.25.329800735698586629295641978511506172918", Null)),
        a.Harmful("private and critical", static b => b.With("1.3.6.1.4.1.99999.4", Null, isCritical: true)),
        a.Odd("twice the same", static b => b with { Extensions = b.Extensions.AddRange(b.Extensions.Take(1)) }),
    ];

    private static byte[] Access => Sequence(Sequence(Oid("1.3.6.1.5.5.7.48.2"), Link("http://127.0.0.1:1/ca")));
}
