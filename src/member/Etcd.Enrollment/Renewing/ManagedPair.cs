using System.Security.Cryptography.X509Certificates;
using Etcd.Certificates.Errors;
using Etcd.Certificates.Keys;
using Etcd.Certificates.Names;
using Etcd.Certificates.Reading;
using Etcd.Enrollment.Authority;
using Etcd.Pki.Cluster;
using Etcd.Pki.Managed;
using Etcd.Pki.Rotating;

namespace Etcd.Enrollment.Renewing;

/// <summary>A certificate and its key, which a member keeps valid.</summary>
/// <remarks>The key stays, so a renewal is the rename of one file, and no reader finds a pair that does not match. Only a CA
/// of another type brings a new key.</remarks>
/// <param name="Name">The common name.</param>
/// <param name="Hosts">What it must cover. Further ones that it has are kept, unless <see cref="HasAllHosts"/>.</param>
public sealed record ManagedPair(EtcdRole Role, string CertificateFile, string KeyFile, string Name, IReadOnlyList<string> Hosts)
{
    // Steps of the clock that are smaller than this cause no renewal.
    private static readonly TimeSpan s_clockTolerance = TimeSpan.FromMinutes(1);

    /// <summary>The settings list its names, so one that they have lost is removed.</summary>
    public bool HasAllHosts { get; init; }

    /// <summary>The member's own address and the names that the operator has added, without those that every member gets.</summary>
    internal IEnumerable<string> ChosenHosts => Hosts.Where(static (host, i) => i == 0 || host is not ("127.0.0.1" or "localhost"));

    /// <summary>Has a new key until it replaces the one in <see cref="KeyFile"/>.</summary>
    internal string NextKeyFile => KeyFile + ".next";

    internal ManagedFiles Files { get; init; } = ManagedFiles.Real;

    /// <summary>Null if the file is missing or damaged.</summary>
    public X509Certificate2? ReadCertificate()
    {
        try
        {
            return CertificateReader.ReadOne(CrossCertificates.Split(Files.ReadText(CertificateFile)).Leaf);
        }
        catch (PkiException)
        {
            return null;
        }
    }

    /// <param name="memberId">0 keeps the id that the certificate has.</param>
    /// <returns>Why it was issued anew; null if it stays.</returns>
    /// <exception cref="PkiException">A file cannot be read or written, or the clock is far off.</exception>
    internal string? Ensure(CertificateIssuer issuer, ulong memberId)
    {
        using X509Certificate2 ca = issuer.Authority.SignerOf(Role, issuer.Now).ReadCertificate();
        using PrivateKey key = Files.ReadOrCreateKey(KeyFile, KeyTypes.Under(ca));
        // Root's key is in use by the command that drives the rotation, so it waits for the member's next start.
        if (Role != EtcdRole.Client && KeyTypes.MustReplace(key, ca))
        {
            // The certificate goes first: it may fail for lack of room, and the rename cannot.
            using PrivateKey next = EnsureNextKey(ca);
            Certify(next, issuer, memberId);
            lock (AuthorityFolder.Lock)
                Files.Rename(NextKeyFile, KeyFile);
            return $"its CA needs a key of the type {KeyTypes.NameOf(KeyTypes.Under(ca))}";
        }
        string? reason = Certify(key, issuer, memberId);
        if (Role == EtcdRole.Peer)
            PrepareFor(issuer.Authority.Trusted[^1].Peer, key);
        return reason;
    }

    /// <summary>Makes the next key a step before it is used, and deletes that of a rotation which another has superseded.</summary>
    private void PrepareFor(Ca newest, PrivateKey key)
    {
        using X509Certificate2 ca = newest.ReadCertificate();
        if (KeyTypes.MustReplace(key, ca))
            EnsureNextKey(ca).Dispose();
        else if (!Files.Protection.Seals && Files.Exists(NextKeyFile))
            Files.Delete(NextKeyFile);
    }

    private PrivateKey EnsureNextKey(X509Certificate2 ca)
    {
        PrivateKey next = Files.ReadOrCreateKey(NextKeyFile, KeyTypes.Under(ca));
        if (!KeyTypes.MustReplace(next, ca))
            return next;
        next.Dispose();
        Files.CreateKey(NextKeyFile, KeyTypes.Under(ca));
        return Files.ReadKey(NextKeyFile);
    }

    /// <inheritdoc cref="Ensure"/>
    private string? Certify(PrivateKey key, CertificateIssuer issuer, ulong memberId)
    {
        using X509Certificate2? old = ReadCertificate();
        // Java, GnuTLS and OpenSSL can take a common name for a host name, and apply the constraints to it.
        string name = issuer.Authority.CompanyOf(Role, issuer.Now) is { HasNameConstraints: true } ? "" : Name;
        var holder = Holder.Member(name, memberId == 0 && old is not null ? Holder.Of(old).MemberId : memberId);
        (string[] hosts, string chain) = FitToCompany(HostsAfter(old), issuer);
        string? reason = old is null ? "it was missing or damaged" : WhyRenew(old, key, holder, hosts, chain, issuer);
        if (reason is null)
            return null;
        string pem = issuer.Sign(PublicKey.CreateFromSubjectPublicKeyInfo(key.ExportPublicKey(), out _), Role, holder, hosts);
        Files.WritePublic(CertificateFile, pem + chain);
        return reason;
    }

    /// <summary>Names that the company forbids are left out. If the member's own address is one, as after a restore elsewhere, the
    /// company's chain is left out instead, so that clients with the cluster's CA still reach it.</summary>
    private (string[] Hosts, string Chain) FitToCompany(string[] wanted, CertificateIssuer issuer)
    {
        (ClusterAuthority authority, DateTimeOffset now) = (issuer.Authority, issuer.Now);
        if (Role != EtcdRole.Server)
            return (wanted, "");
        CompanyChain? company = authority.FindForbidden(Role, Hosts.Take(1), now) is [] ? authority.CompanyOf(Role, now) : null;
        return (
            company is null ? wanted : [.. wanted.Except(authority.FindForbidden(Role, wanted, now))],
            authority.Bridge.ChainOf(authority.SignerOf(Role, now), company, now));
    }

    private string[] HostsAfter(X509Certificate2? old)
    {
        AlternativeNames present = old is null ? AlternativeNames.FromHosts([]) : AlternativeNames.Of(old);
        // No setting lists the URIs and mail addresses of an adopted certificate.
        IEnumerable<string> kept = HasAllHosts ? present.Uris.Concat(present.Emails) : present.ToHosts();
        return [.. AlternativeNames.FromHosts(Hosts).ToHosts().Union(kept, StringComparer.OrdinalIgnoreCase)];
    }

    private string? WhyRenew(X509Certificate2 old, PrivateKey key, Holder holder, string[] hosts, string chain, CertificateIssuer issuer)
    {
        DateTimeOffset now = issuer.Now;
        string[] present = [.. AlternativeNames.Of(old).ToHosts()];
        return now > old.End() ? "it had expired"
            : old.End() - RenewalTime.IssuedAt(old) > issuer.Lifetime + s_clockTolerance ? "it lived longer than --certificate-lifetime"
            : RenewalTime.IssuedAt(old) > now + s_clockTolerance ? "the clock has gone back since it was issued"
            : !issuer.Authority.SignerOf(Role, now).HasIssued(old) ? "another CA signs from now on"
            : CrossCertificates.Split(Files.ReadText(CertificateFile)).Chain != chain ? "the cross-signed CAs have changed"
            : !key.Matches(old.PublicKey) ? "the key has changed"
            : Holder.Of(old) != holder ? "it did not have this member's name and id"
            : hosts.Except(present, StringComparer.OrdinalIgnoreCase).FirstOrDefault() is { } absent ? $"it did not cover {absent}"
            : present.Except(hosts, StringComparer.OrdinalIgnoreCase).FirstOrDefault() is { } extra ? $"it still covered {extra}"
            : now >= RenewalTime.Of(old) ? "it was due"
            : null;
    }
}
