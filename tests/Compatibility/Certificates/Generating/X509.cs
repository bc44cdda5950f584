using System.Net;
using static Certificates.Generating.Der;

namespace Certificates.Generating;

/// <summary>The extensions of RFC 5280 §4.2.</summary>
internal static class X509
{
    public const string KeyUsage = "2.5.29.15", AlternativeNames = "2.5.29.17", BasicConstraints = "2.5.29.19", Usages = "2.5.29.37";
    public const string ServerAuth = "1.3.6.1.5.5.7.3.1", ClientAuth = "1.3.6.1.5.5.7.3.2", AnyUsage = "2.5.29.37.0";
    public const byte Signature = 0x80, NonRepudiation = 0x40, Encipherment = 0x20, Agreement = 0x08, CertSign = 0x04, CrlSign = 0x02;

    public static byte[] Loopback => Address("127.0.0.1");

    public static byte[] Dns(string name) => Text(0x82, name);

    public static byte[] Mail(string address) => Text(0x81, address);

    public static byte[] Link(string uri) => Text(0x86, uri);

    /// <summary>With a mask, the address is a constraint.</summary>
    public static byte[] Address(params string[] parts) =>
        Value(0x87, parts.Select(static part => IPAddress.Parse(part).GetAddressBytes()));

    /// <summary>Microsoft's user principal name.</summary>
    public static byte[] Principal(string name) => Tagged(0, Oid("1.3.6.1.4.1.311.20.2.3"), Tagged(0, Text(Utf8, name)));

    public static Blueprint WithNames(this Blueprint to, params IEnumerable<byte[]> names) => to.With(AlternativeNames, Sequence(names));

    public static Blueprint WithUsages(this Blueprint to, params string[] usages) => to.With(Usages, Sequence(usages.Select(Oid)));

    public static Blueprint WithKeyUsage(this Blueprint to, int bits) =>
        to.With(KeyUsage, bits == 0 ? Bits([]) : Bits([(byte)bits], int.TrailingZeroCount(bits)), isCritical: true);

    public static Blueprint AsCa(this Blueprint to, int? pathLength = null, bool? isCritical = true) =>
        to.With(BasicConstraints, Sequence(Boolean(true), pathLength is { } length ? Integer(length) : []), isCritical);

    public static Blueprint Constrained(this Blueprint to, byte[][] permitted, byte[][] excluded, bool? isCritical = true)
    {
        return to.With("2.5.29.30", Sequence(Trees(0, permitted), Trees(1, excluded)), isCritical);

        static byte[] Trees(int tag, byte[][] names) => names.Length == 0 ? [] : Tagged(tag, names.Select(static name => Sequence(name)));
    }

    public static Blueprint WithPolicies(this Blueprint to, params string[] policies) =>
        to.With("2.5.29.32", Sequence(policies.Select(static policy => Sequence(Oid(policy)))));

    /// <summary>Sets requireExplicitPolicy.</summary>
    public static Blueprint RequiringPolicy(this Blueprint to, byte skip) => to.With("2.5.29.36", Sequence(Value(0x80, [skip])), true);

    /// <summary>Marks an extension that the certificate has, or spells out that it is not critical.</summary>
    public static Blueprint Marked(this Blueprint to, string type, bool? isCritical) =>
        to.Extensions.Find(one => one.Type == type) is { } found ? to.With(type, found.Value, isCritical) : to;
}
