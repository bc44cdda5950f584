using System.Security.Cryptography.X509Certificates;
using Etcd.Pki.Inspection;
using Etcd.Pki.Keys;
using Etcd.Pki.Managed;
using Etcd.Pki.Pem;
using Etcd.Pki.Rotating;

namespace Etcd.Enrollment.Authority;

/// <summary>What lets a program that knows only an earlier CA accept the members' server certificates, until <c>pki retire</c>.</summary>
/// <param name="CrossSigned">See <see cref="CrossCertificates"/>.</param>
/// <param name="Kept">An earlier CA that cannot cross-sign. It goes on signing the server certificates, and nothing else.</param>
public sealed record Bridge(string CrossSigned, Ca? Kept)
{
    public static Bridge None { get; } = new("", null);

    /// <summary>How many earlier CAs it serves.</summary>
    public int Count => PemBlock.ReadAll(CrossSigned).Count + (Kept is null ? 0 : 1);

    /// <summary>When the first of them expires.</summary>
    internal DateTimeOffset End => Count == 0
        ? DateTimeOffset.MaxValue
        : CertificateReader.ReadAll(CrossSigned + Kept?.CertificatePem).Min(static link => link.End());

    internal string Text => CrossSigned + Kept?.CertificatePem + Kept?.KeyPem;

    /// <summary>Also serves the programs that know only <paramref name="old"/>.</summary>
    internal Bridge Extend(Ca old, Ca successor)
    {
        // Every bundle since has the kept CA.
        if (Kept is not null)
            return this;
        // Their bundles have the company's root. A second issuer would hide the way to it from OpenSSL, which tries only one.
        if (this == None && old.Company is { } company && company.Root == successor.Company?.Root)
            return this;
        using X509Certificate2 from = old.ReadCertificate(), to = successor.ReadCertificate();
        if (!CrossCertificates.CanExtend(CrossSigned, from))
            return this with { Kept = old with { Company = null } };
        using PrivateKey key = PrivateKeyReader.Read(old.KeyPem);
        return this with { CrossSigned = CrossCertificates.Sign(to, from, key) + CrossSigned };
    }
}
