using System.Security.Cryptography.X509Certificates;
using Etcd.Certificates.Keys;
using Etcd.Certificates.Names;
using Etcd.Certificates.Reading;
using Etcd.Certificates.Verifying;
using Etcd.Cryptography;
using Etcd.Foundation.Health;
using Etcd.Pki.Cluster;
using Etcd.Pki.Profiles;

namespace Etcd.Pki.Checking;

/// <summary>Says of one certificate what will fail when etcd or a client uses it.</summary>
/// <param name="authorities">Whom the cluster trusts; empty if no authority was given.</param>
/// <param name="hosts">Names and addresses under which the owner is reached.</param>
/// <param name="now">The time by this machine's clock.</param>
internal sealed class LeafCheck(IReadOnlyList<X509Certificate2> authorities, IReadOnlyList<string> hosts, DateTimeOffset now, Fixes fixes)
{
    private static readonly TimeSpan s_soon = TimeSpan.FromDays(30);

    /// <summary>The files have only one certificate. If that is self-signed, it works as its own CA file.</summary>
    public bool IsAlone { get; init; }

    public IEnumerable<Finding> Check(LeafFile file)
    {
        List<Finding> findings =
        [
            .. CheckDates(file.Path, file.Certificate, isAuthority: false),
            .. CheckIssuer(file),
            .. CheckUsage(file),
            .. CheckNames(file),
            .. CheckStrength(file.Path, file.Certificate),
        ];
        return findings.Count > 0 ? findings : [new Finding(Severity.Ok, file.Path, Describe(file))];
    }

    public IEnumerable<Finding> CheckAuthority(AuthorityFile file)
    {
        var findings = new List<Finding>();
        foreach (X509Certificate2 certificate in file.Certificates)
        {
            findings.AddRange(CheckDates(file.Path, certificate, isAuthority: true));
            findings.AddRange(CheckStrength(file.Path, certificate));
            if (LacksAlgorithmOf(certificate))
                findings.Add(new Finding(Severity.Warning, file.Path, "has a CA that this machine cannot use", MlDsa.Problem));
            if (new CertificatePool((X509Certificate2[])[certificate]).Damage is { } damage)
            {
                findings.Add(new Finding(
                    Severity.Error, file.Path,
                    $"has a CA that is not trusted, \"{SubjectName.FromDer(certificate.SubjectName)}\", because it cannot be read: {damage}",
                    "issue that CA certificate again, or remove it from the file"));
            }
            if (CertificateFields.Of(certificate) is { Extensions.AllowsSigning: false })
                findings.Add(new Finding(Severity.Error, file.Path, "is a CA without the usage \"cert sign\": nothing that it signed is accepted", "make a new CA: cfssl gencert -initca csr.json | cfssljson -bare ca"));
        }
        string names = string.Join("; ", file.Certificates.Select(static certificate =>
            $"{SubjectName.FromDer(certificate.SubjectName)}{DescribeKey(certificate)}, good until {certificate.NotAfter.ToUniversalTime():yyyy-MM-dd}"));
        return findings.Count > 0 ? findings : [new Finding(Severity.Ok, file.Path, $"authority {names}")];
    }

    private IEnumerable<Finding> CheckDates(string path, X509Certificate2 certificate, bool isAuthority)
    {
        DateTime start = certificate.NotBefore.ToUniversalTime();
        DateTime end = certificate.NotAfter.ToUniversalTime();
        string? renewal = Fixes.ManagedRenewal(certificate, expired: now.UtcDateTime > end);
        string mend = isAuthority ? "etcdctl pki rotate, or a new CA: cfssl gencert -renewca -ca CA -ca-key CA-KEY"
            : renewal ?? fixes.Reissue(path, certificate, EtcdRole.Peer, []);
        // A managed cluster's certificates may live for less than a month.
        TimeSpan soon = renewal is null ? s_soon : (end - start - ClusterCertificates.Backdate) * (1 - ClusterCertificates.OverdueShare);
        if (now.UtcDateTime < start)
        {
            yield return new Finding(
                Severity.Error, path, $"is not valid before {start:yyyy-MM-dd HH:mm:ss} UTC; here it is {now.UtcDateTime:yyyy-MM-dd HH:mm:ss} UTC. Everybody whose clock agrees with this machine's will refuse it",
                "if this clock is wrong, set it: timedatectl set-ntp true; otherwise the machine that issued the certificate has a clock ahead of time");
        }
        else if (now.UtcDateTime > end && isAuthority && authorities.Any(ca => now.UtcDateTime <= ca.NotAfter.ToUniversalTime()))
        {
            yield return new Finding(
                Severity.Warning, path, $"has a CA certificate that expired on {end:yyyy-MM-dd HH:mm:ss} UTC, \"{SubjectName.FromDer(certificate.SubjectName)}\"; another CA here is still valid",
                "remove the expired certificate from the file");
        }
        else if (now.UtcDateTime > end)
        {
            yield return new Finding(
                Severity.Error, path, $"expired on {end:yyyy-MM-dd HH:mm:ss} UTC, {Days(now.UtcDateTime - end)} ago; every handshake with it fails{(isAuthority ? ", and so does everything that it signed" : "")}", mend);
        }
        else if (end - now.UtcDateTime < soon)
        {
            yield return new Finding(Severity.Warning, path, $"expires on {end:yyyy-MM-dd}, in {Days(end - now.UtcDateTime)}", mend);
        }
    }

    private IEnumerable<Finding> CheckIssuer(LeafFile file)
    {
        X509Certificate2 certificate = file.Certificate;
        if (file.Intermediates.Prepend(certificate).Any(LacksAlgorithmOf))
        {
            yield return new Finding(Severity.Error, file.Path, "cannot be used or verified on this machine", MlDsa.Problem);
            yield break;
        }
        string issuer = SubjectName.FromDer(certificate.IssuerName).ToString();
        if (CertificateSignature.IsSelfSigned(certificate))
        {
            yield return new Finding(
                IsAlone ? Severity.Warning : Severity.Error, file.Path,
                "is self-signed; members and clients that verify against a CA refuse it",
                $"issue it from your CA: {fixes.Reissue(file.Path, certificate, file.Role ?? EtcdRole.Peer, [])}");
            yield break;
        }
        if (authorities.Count == 0)
        {
            yield return new Finding(Severity.Warning, file.Path, $"is from \"{issuer}\"; without that CA's file its signature was not checked", "name the CA file too");
            yield break;
        }
        // The verifier of servers and clients has the last word.
        if (Refuse(file) is not { } refusal)
            yield break;
        bool isItself = refusal.Certificate.Span.SequenceEqual(certificate.RawDataMemory.Span);
        bool isInsecure = refusal.Message.Contains("insecure algorithm", StringComparison.Ordinal);
        if (isItself && (isInsecure || refusal.Rule is CertificateRule.Expired or CertificateRule.NotYetValid or CertificateRule.Usage))
            yield break; // The other checks say so.
        if (refusal.Rule == CertificateRule.Sent)
        {
            yield return new Finding(
                Severity.Error, file.Path, $"has an unusable certificate after its first. The other side will say \"{refusal.Message}\"",
                "remove that certificate from the file, or issue it again");
            yield break;
        }
        string mend = fixes.Reissue(file.Path, certificate, file.Role ?? EtcdRole.Peer, []);
        if (refusal.Rule != CertificateRule.UnknownAuthority || isInsecure)
        {
            string whose = isItself ? "cannot be used" : $"depends on the CA certificate \"{SubjectOf(refusal.Certificate)}\", which cannot be used for it";
            yield return new Finding(
                Severity.Error, file.Path, $"{whose}. The other side will say \"{refusal.Message}\"", isItself ? mend : $"issue that CA certificate again, or issue this one within the rule that the error names: {mend}");
            yield break;
        }
        bool hasNamesake = authorities.Any(ca => ca.SubjectName.RawData.AsSpan().SequenceEqual(certificate.IssuerName.RawData));
        string text = hasNamesake
            ? $"names \"{issuer}\" as its issuer, but the CA of that name here did not sign it: has that CA been made again since? The other side will say \"{refusal.Message}\""
            : $"is from \"{issuer}\", which is not among the CAs given. The other side will say \"{refusal.Message}\"";
        yield return new Finding(Severity.Error, file.Path, text, $"trust the CA that issued it, or issue it again: {mend}");
    }

    private static SubjectName SubjectOf(ReadOnlyMemory<byte> certificate) => SubjectName.FromDer(X509CertificateLoader.LoadCertificate(certificate.Span).SubjectName);

    private CertificateRefusal? Refuse(LeafFile file)
    {
        var sent = new CertificatePool(file.Intermediates);
        var trusted = new CertificatePool(authorities);
        string[] usages = file.Role switch
        {
            EtcdRole.Server => [ChainVerifier.ServerUsage],
            EtcdRole.Client => [ChainVerifier.ClientUsage],
            EtcdRole.Peer => [ChainVerifier.ServerUsage, ChainVerifier.ClientUsage],
            _ => [.. CertificateUsage.Missing(file.Certificate, EtcdRole.Client).Count == 0 ? [ChainVerifier.ClientUsage] : (string[])[ChainVerifier.ServerUsage]],
        };
        return usages.Select(usage => ChainVerifier.Verify(file.Certificate.RawDataMemory, sent, trusted, usage, host: null, now.UtcDateTime).Refusal).FirstOrDefault(static refusal => refusal is not null);
    }

    private IEnumerable<Finding> CheckUsage(LeafFile file)
    {
        if (file.Role is not { } role || CertificateUsage.Missing(file.Certificate, role) is not { Count: > 0 } missing)
            yield break;
        // A server certificate must only serve; being a client as well is for the server's own JSON gateway.
        bool isGatewayOnly = role == EtcdRole.Server && !missing.Contains("server auth", StringComparer.Ordinal);
        string lacks = $"lacks the usage \"{string.Join("\" and \"", missing)}\"";
        yield return isGatewayOnly
            ? new Finding(Severity.Warning, file.Path, $"{lacks}: with --client-cert-auth the server's own JSON gateway (/v3/…) cannot log in, and neither can a client that uses this file", fixes.Reissue(file.Path, file.Certificate, EtcdRole.Peer, []))
            : new Finding(
                Severity.Error, file.Path,
                $"{lacks}, which a {ClusterProfiles.NameOf(role)} certificate needs. "
                    + "The other side will say \"certificate specifies an incompatible key usage\" or \"bad certificate\"",
                fixes.Reissue(file.Path, file.Certificate, role, []));
    }

    private IEnumerable<Finding> CheckNames(LeafFile file)
    {
        if (file.Role is not (EtcdRole.Server or EtcdRole.Peer))
            yield break;
        EtcdRole role = file.Role.Value;
        AlternativeNames names = AlternativeNames.Of(file.Certificate);
        string commonName = SubjectName.FromDer(file.Certificate.SubjectName).CommonName;
        if (names.Dns.Count == 0 && names.Addresses.Count == 0)
        {
            yield return new Finding(Severity.Error, file.Path, $"has no alternative names; the common name \"{commonName}\" is not looked at. Clients will say \"certificate relies on legacy Common Name field, use SANs instead\"", fixes.Reissue(file.Path, file.Certificate, role, hosts.Count > 0 ? hosts : ["ADDRESS"]));
            yield break;
        }
        string[] missing = [.. hosts.Where(host => !names.Covers(host))];
        if (missing.Length > 0)
            yield return new Finding(Severity.Error, file.Path, $"is valid for {string.Join(", ", names.Addresses.Select(static address => address.ToString()).Concat(names.Dns))}, not for {string.Join(", ", missing)}", fixes.Reissue(file.Path, file.Certificate, role, missing));
    }

    private IEnumerable<Finding> CheckStrength(string path, X509Certificate2 certificate)
    {
        string algorithm = SignatureAlgorithms.NameOf(certificate.SignatureAlgorithm.Value).Replace("With", "-", StringComparison.Ordinal); // Go's spelling.
        // The signature of a trusted certificate is not verified.
        bool isTrusted = authorities.Any(ca => ca.RawDataMemory.Span.SequenceEqual(certificate.RawDataMemory.Span));
        if (!isTrusted && (algorithm.Contains("SHA1", StringComparison.Ordinal) || algorithm.StartsWith("MD", StringComparison.Ordinal)))
            yield return new Finding(Severity.Error, path, $"is signed with {algorithm}. The other side will say \"cannot verify signature: insecure algorithm {algorithm}\"", "issue it again from a CA with a newer tool: cfssl signs with SHA-256 or better");
        if (CertificateFields.Of(certificate)?.RsaBits is > 0 and < 2048 and var bits)
        {
            yield return new Finding(
                bits < 1024 ? Severity.Error : Severity.Warning, path,
                $"has an RSA key of {bits} bits, which {(bits < 1024 ? "members" : "clients that use OpenSSL")} refuse", "make a new key of at least 2048 bits: cfssl gencert with \"key\": {\"algo\": \"rsa\", \"size\": 2048}");
        }
    }

    private static string Describe(LeafFile file)
    {
        AlternativeNames names = AlternativeNames.Of(file.Certificate);
        string role = file.Role is { } known
            ? $"{ClusterProfiles.NameOf(known)} certificate"
            : $"certificate for {Usages(file.Certificate)}";
        string hostList = string.Join(", ", names.Addresses.Select(static address => address.ToString()).Concat(names.Dns));
        string name = SubjectName.FromDer(file.Certificate.SubjectName).CommonName;
        string forHosts = hostList.Length > 0 ? $" for {hostList}" : name.Length > 0 ? $" of {name}" : " without a name";
        return $"{role}{forHosts}{DescribeKey(file.Certificate)}, good until {file.Certificate.NotAfter.ToUniversalTime():yyyy-MM-dd}";
    }

    /// <summary>Only ML-DSA is named, because many programs lack it.</summary>
    private static string DescribeKey(X509Certificate2 certificate) =>
        KeySpec.Of(certificate.PublicKey) is var type && type.IsMlDsa() ? $", with {KeyTypes.NameOf(type)}" : "";

    private static bool LacksAlgorithmOf(X509Certificate2 certificate) => !MlDsa.IsSupported
        && new[] { certificate.PublicKey.Oid, certificate.SignatureAlgorithm }
            .Any(static oid => OpenSslAlgorithm.Find(oid.Value)?.IsMlDsa == true);

    private static string Usages(X509Certificate2 certificate)
    {
        if (CertificateFields.Of(certificate)?.Extensions.Usages is not [_, ..] usages)
            return "any use";
        IEnumerable<string> words = usages.Select(static usage => usage switch
        {
            UsageNames.ServerAuthOid => "servers",
            UsageNames.ClientAuthOid => "clients",
            _ => usage,
        });
        return string.Join(" and ", words);
    }

    private static string Days(TimeSpan span) => span.TotalDays >= 1 ? $"{(int)span.TotalDays} days" : $"{(int)span.TotalHours} hours";
}
