using System.Security.Cryptography.X509Certificates;
using Etcd.Certificates.Keys;
using Etcd.Certificates.Reading;
using Etcd.Pki.Managed;
using Etcd.Pki.Rotating;

namespace Etcd.Enrollment.Authority;

/// <summary>What lets a program that knows only an earlier CA accept the members' server certificates, until <c>pki retire</c>.</summary>
/// <param name="CrossSigned">See <see cref="CrossCertificates"/>.</param>
/// <param name="Kept">An earlier CA that cannot cross-sign. It goes on signing the server certificates, and nothing else.</param>
public sealed record Bridge(string CrossSigned, Ca? Kept)
{
    public static Bridge None { get; } = new("", null);

    /// <summary>Cross-signed CAs that servers do not send while a company's root serves the programs with an earlier <c>ca.pem</c>. They
    /// are for the day when the company's certificate expires or the cluster leaves that root, because the earlier keys are gone by then.
    /// </summary>
    internal string Spare { get; init; } = "";

    /// <summary>How many earlier CAs it serves.</summary>
    public int Count => CertificateReader.FindAll(CrossSigned).DistinctBy(CaReference.ToIssuerOf).Count() + (Kept is null ? 0 : 1);

    /// <summary>Whether the last earlier CA has cross-signed a company's root, besides its successor.</summary>
    internal bool HasRoot => CertificateReader.FindAll(CrossSigned) is [var first, var second, ..]
        && CaReference.ToIssuerOf(first) == CaReference.ToIssuerOf(second);

    /// <summary>When the first of them expires.</summary>
    internal DateTimeOffset End => Count == 0
        ? DateTimeOffset.MaxValue
        : CertificateReader.ReadAll(CrossSigned + Kept?.CertificatePem).Min(static link => link.End());

    internal string Text => CrossSigned + Kept?.CertificatePem + Kept?.KeyPem;

    /// <summary>What a server sends after a certificate from that CA.</summary>
    /// <param name="company">Null to leave the company's chain out.</param>
    internal string ChainOf(Ca signer, CompanyChain? company, DateTimeOffset now)
    {
        if (company is not null && CrossCertificates.ChainOf(company.Certificates[^1], CrossSigned, now) is [_, ..] fromRoot)
            return company.Intermediates + fromRoot;
        using X509Certificate2 own = signer.ReadCertificate();
        return CrossCertificates.ChainOf(own, company is null ? CrossSigned + Spare : CrossSigned, now) + company?.Intermediates;
    }

    /// <summary>Also serves the programs that know only <paramref name="old"/>.</summary>
    internal Bridge Extend(Ca old, Ca successor)
    {
        // Every bundle since has the kept CA.
        if (Kept is not null)
            return this;
        using X509Certificate2 from = old.ReadCertificate(), to = successor.ReadCertificate();
        // That leaves out the cross-signed root of the old CA's company.
        string earlier = CrossCertificates.ChainOf(from, CrossSigned + Spare, DateTimeOffset.MinValue);
        if (!CrossCertificates.CanExtend(earlier, from))
            return new Bridge(earlier, old with { Company = null });
        using PrivateKey key = PrivateKeyReader.Read(old.KeyPem);
        return new Bridge(CrossCertificates.Sign(to, from, key) + earlier, Kept: null);
    }

    /// <summary>The bridges that may serve with a successor under a company's root, the best first. <see cref="Handover"/> chooses.
    /// </summary>
    internal IEnumerable<Bridge> Extensions(Ca old, Ca successor)
    {
        Bridge extended = Extend(old, successor);
        // No trial speaks for the programs with a still earlier CA, so only an empty bridge may stay empty.
        if (Count == 0)
            yield return None with { Spare = extended.Kept is null ? CrossCertificates.Extendable(extended.CrossSigned) : "" };
        using X509Certificate2 from = old.ReadCertificate();
        // An adopted CA must not vouch for the root: peers and other systems may trust it too.
        if (extended.Kept is null && CaNames.KindOf(from) != CaKind.Adopted)
        {
            // With the root cross-signed, the chain is one line. OpenSSL would follow only the first branch of a fork.
            using PrivateKey key = PrivateKeyReader.Read(old.KeyPem);
            string root = CrossCertificates.SignRoot(successor.Company!.Certificates[^1], from, key);
            yield return extended with { CrossSigned = root + extended.CrossSigned };
        }
        yield return extended;
    }
}
