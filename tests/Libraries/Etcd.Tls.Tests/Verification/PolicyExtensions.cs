using System.Formats.Asn1;
using System.Security.Cryptography.X509Certificates;

namespace Etcd.Tls.Tests.Verification;

/// <summary>The extensions on policies (RFC 5280 §4.2.1.4, .5, .11, .14), for which the framework has no writers. All but the first are critical, as the RFC has them.</summary>
internal static class PolicyExtensions
{
    public const string Any = "2.5.29.32.0";

    public static X509Extension Policies(params string[] policies) => Of("2.5.29.32", isCritical: false, writer =>
    {
        foreach (string policy in policies)
        {
            using (writer.PushSequence())
                writer.WriteObjectIdentifier(policy);
        }
    });

    public static X509Extension Mapping(string issuers, string subjects) => Of("2.5.29.33", isCritical: true, writer =>
    {
        using (writer.PushSequence())
        {
            writer.WriteObjectIdentifier(issuers);
            writer.WriteObjectIdentifier(subjects);
        }
    });

    /// <param name="requireExplicit">After so many certificates a policy must hold.</param>
    /// <param name="inhibitMapping">After so many certificates none may be renamed.</param>
    public static X509Extension Constraints(int? requireExplicit, int? inhibitMapping = null) => Of("2.5.29.36", isCritical: true, writer =>
    {
        if (requireExplicit is { } explicitly)
            writer.WriteInteger(explicitly, new Asn1Tag(TagClass.ContextSpecific, 0));
        if (inhibitMapping is { } mapping)
            writer.WriteInteger(mapping, new Asn1Tag(TagClass.ContextSpecific, 1));
    });

    public static X509Extension InhibitAny(int after)
    {
        var writer = new AsnWriter(AsnEncodingRules.DER);
        writer.WriteInteger(after);
        return new X509Extension("2.5.29.54", writer.Encode(), critical: true);
    }

    private static X509Extension Of(string type, bool isCritical, Action<AsnWriter> write)
    {
        var writer = new AsnWriter(AsnEncodingRules.DER);
        using (writer.PushSequence())
            write(writer);
        return new X509Extension(type, writer.Encode(), isCritical);
    }
}
