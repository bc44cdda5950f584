using System.Security.Cryptography.X509Certificates;
using Etcd.Certificates.Keys;
using Etcd.Foundation.Health;
using Etcd.Pki.Cluster;

namespace Etcd.Pki.Checking;

/// <summary>What to check.</summary>
public sealed record CheckRequest
{
    /// <summary>Certificates, keys and CAs in any order.</summary>
    public IReadOnlyList<string> Files { get; init; } = [];

    /// <summary>Has the passwords of encrypted keys, one on each line; null for none.</summary>
    public string? KeyPasswordFile { get; init; }

    /// <summary>What all the leaf certificates are for; null to go by their file names.</summary>
    public EtcdRole? Role { get; init; }

    /// <summary>Names and addresses that server and peer certificates must cover.</summary>
    public IReadOnlyList<string> Hosts { get; init; } = [];

    /// <summary>A client URL of a running member; null for none.</summary>
    public string? Endpoint { get; init; }
}

/// <summary>Says in plain words what will fail with a set of certificates, and how to correct it.</summary>
/// <param name="clock">This machine's clock, which is itself under suspicion.</param>
/// <param name="findUser">Asks a member, as the owner of a certificate and key file, whether the certificate's name may be used;
/// null if it cannot be asked. Arguments: endpoint, certificate file, key file, CA file or null, common name.</param>
public sealed class PkiCheck(TimeProvider clock, PkiCheck.UserQuestion? findUser = null)
{
    /// <summary>Answers null if the name may be used, else a sentence that says why not.</summary>
    public delegate Task<string?> UserQuestion(
        string endpoint, string certificateFile, string keyFile, string? authorityFile, string commonName, CancellationToken cancellation);

    /// <summary>Looks at everything and never throws for bad input; that is what it is for.</summary>
    public async Task<IReadOnlyList<Finding>> RunAsync(CheckRequest request, CancellationToken cancellation)
    {
        var findings = new List<Finding>();
        var catalog = new FileCatalog(request.Files, request.Role, request.KeyPasswordFile, findings);
        try
        {
            X509Certificate2[] authorities = [.. catalog.Authorities.SelectMany(static file => file.Certificates)];
            var fixes = new Fixes(catalog.Authorities.FirstOrDefault()?.Path);
            var leafCheck = new LeafCheck(authorities, request.Hosts, clock.GetUtcNow(), fixes)
            {
                IsAlone = authorities.Length == 0 && catalog.Leaves.DistinctBy(static file => file.Certificate.Thumbprint).Count() == 1,
            };
            foreach (AuthorityFile file in catalog.Authorities)
                findings.AddRange(leafCheck.CheckAuthority(file));
            foreach (LeafFile file in catalog.Leaves)
                findings.AddRange(leafCheck.Check(file));
            CheckKeys(catalog, fixes, findings);
            if (request.Endpoint is { } endpoint)
                findings.AddRange(await new EndpointCheck(endpoint, catalog, authorities, clock, fixes, findUser).RunAsync(cancellation));
            if (findings.Count == 0)
                findings.Add(new Finding(Severity.Error, "nothing", "was given to check", "etcdctl pki check FILES… [--endpoint URL]"));
            return findings;
        }
        finally
        {
            foreach (KeyFile file in catalog.Keys)
                file.Key.Dispose();
        }
    }

    private static void CheckKeys(FileCatalog catalog, Fixes fixes, List<Finding> findings)
    {
        X509Certificate2[] certificates =
            [.. catalog.Leaves.Select(static leaf => leaf.Certificate), .. catalog.Authorities.SelectMany(static file => file.Certificates)];
        foreach (KeyFile file in catalog.Keys.Where(file => !certificates.Any(certificate => file.Key.Matches(certificate.PublicKey))))
            findings.Add(DescribeStrayKey(catalog, fixes, file, certificates));
        foreach (LeafFile leaf in catalog.Leaves.Where(leaf => catalog.Keys.Count > 0 && !catalog.Keys.Any(key => Fits(key.Key, leaf.Certificate))))
        {
            bool isToldAlready = findings.Any(finding => finding.Message.Contains(leaf.Path, StringComparison.Ordinal));
            if (!isToldAlready && !catalog.SealedKeys.Contains(Fixes.KeyPathOf(leaf.Path)))
                findings.Add(new Finding(Severity.Warning, leaf.Path, "came without its key, so the pair was not checked", $"name {Fixes.KeyPathOf(leaf.Path)} too"));
        }
        if (catalog.SealedKeys.Count > 0)
        {
            findings.Add(new Finding(
                Severity.Warning, string.Join(", ", catalog.SealedKeys), "cannot be checked here: only its member opens a sealed key",
                "etcd check"));
        }
    }

    // A key that fits none of the certificates: its name, or there being one certificate only, tells which it should have fitted.
    private static Finding DescribeStrayKey(FileCatalog catalog, Fixes fixes, KeyFile file, X509Certificate2[] certificates)
    {
        if (catalog.Leaves.FirstOrDefault(leaf => Fixes.KeyPathOf(leaf.Path) == file.Path || certificates.Length == 1) is { } leaf)
            return new Finding(
                Severity.Error, file.Path, $"is not the key of {leaf.Path}; etcd will say \"private key does not match public key\"",
                $"find the key that was made with {leaf.Path}, or make both again: {fixes.Remake(leaf.Path, leaf.Certificate, leaf.Role ?? EtcdRole.Peer)}");
        if (catalog.Authorities.FirstOrDefault(authority => Fixes.KeyPathOf(authority.Path) == file.Path || certificates.Length == 1) is { } authority)
            return new Finding(
                Severity.Error, file.Path, $"is not the key of {authority.Path}; nothing can be signed with the two",
                $"find the key that was made with {authority.Path}; a new CA means that every certificate must be issued again");
        return new Finding(
            certificates.Length > 0 ? Severity.Error : Severity.Warning, file.Path, "does not belong to any of the given certificates", "name its certificate too, or remove the key");
    }

    private static bool Fits(PrivateKey key, X509Certificate2 certificate) => key.Matches(certificate.PublicKey);
}
