using System.Security.Cryptography.X509Certificates;
using Etcd.Certificates.Files;
using Etcd.Certificates.Keys;
using Etcd.Certificates.Names;
using Etcd.Foundation;
using Etcd.Pki.Cluster;
using Etcd.Pki.Managed;
using Etcd.Pki.Text;

namespace Etcd.Pki.Checking;

/// <summary>The commands that fix what a check finds. They can be pasted as they are where the authority's key is at hand.</summary>
internal sealed class Fixes
{
    private readonly string _authority;
    private readonly string _profiles;

    /// <param name="authorityPath">The authority's certificate file, to be named in commands; null if none was given.</param>
    public Fixes(string? authorityPath)
    {
        string? home = authorityPath is null ? null : FindHome(authorityPath);
        _authority = home is not null ? Path.Combine(home, "ca.pem") : authorityPath ?? "ca.pem";
        _profiles = home is not null && File.Exists(Path.Combine(home, "config.json")) ? Path.Combine(home, "config.json") : "config.json";
    }

    /// <summary>Null unless a managed cluster has issued the certificate.</summary>
    public static string? ManagedRenewal(X509Certificate2 certificate, bool expired) => SubjectName.FromDer(certificate.SubjectName) switch
    {
        { OrganizationalUnit: [var unit] } when unit.StartsWith(ClusterCertificates.MemberUnit, StringComparison.Ordinal) =>
            "its member renews it while it runs; if it runs, see why it cannot: etcdctl doctor",
        { OrganizationalUnit: [var unit] } when unit.StartsWith(ClusterCertificates.ClientUnit, StringComparison.Ordinal) =>
            expired && Holder.Of(certificate) is var client
                ? client.IsProxy
                    ? ShellLine.Of($"as root: etcdctl client add {ShellLine.Operand(client.Name, $"--proxy"):ready}")
                    : ShellLine.Of($"as root: etcdctl client add {client.Name:operand}")
                : "with its settings: etcdctl client renew",
        _ => null,
    };

    /// <summary>Adds the user that a certificate names.</summary>
    public static string AddUser(string commonName) =>
        ShellLine.Of($"etcdctl user add {ShellLine.Operand(commonName, $"--no-password"):ready} "
            + $"&& etcdctl user grant-role {commonName:operand} ROLE");

    /// <summary>Issues a certificate again for the same key, with other names or another usage.</summary>
    public string Reissue(string path, X509Certificate2 certificate, EtcdRole role, IEnumerable<string> moreHosts)
    {
        string basePath = WithoutExtension(path);
        return ShellLine.Of($"cfssl gencsr -key {KeyPathOf(path)} -cert {path} | cfssljson -bare {basePath:path} && "
            + $"cfssl sign {Authority(path, role, certificate, moreHosts):ready} {basePath:path}.csr "
            + $"| cfssljson -bare {basePath:path}")
            + Move(WithoutExtension(path) + ".pem", path);
    }

    /// <summary>Makes a certificate again, with the same names and a new key.</summary>
    public string Remake(string path, X509Certificate2 certificate, EtcdRole role)
    {
        var request = new GoJsonWriter();
        request.BeginObject().Member("CN", SubjectName.FromDer(certificate.SubjectName).CommonName);
        if (KeySpec.Of(certificate.PublicKey) is { } type && type.IsMlDsa())
            request.Name("key").BeginObject().Member("algo", type.Algorithm).Name("size").Number(type.Bits).EndObject();
        request.EndObject();
        // The echo of some shells takes backslashes as escapes, with which a name could end its JSON string.
        string json = request.ToString(), print = json.Contains('\\', StringComparison.Ordinal) ? "printf %s" : "echo";
        return ShellLine.Of($"{print:ready} {json} | cfssl gencert {Authority(path, role, certificate, []):ready} - "
            + $"| cfssljson -bare {WithoutExtension(path):path}")
            + Move(WithoutExtension(path) + ".pem", path) + Move(WithoutExtension(path) + "-key.pem", KeyPathOf(path));
    }

    /// <summary>Where the key of a certificate file is by custom: <c>x-key.pem</c> beside <c>x.pem</c>, <c>x.key</c> beside <c>x.crt</c>.</summary>
    /// <remarks>The other name counts if only that file exists.</remarks>
    public static string KeyPathOf(string certificatePath)
    {
        string cfssls = WithoutExtension(certificatePath) + "-key.pem", openSsls = WithoutExtension(certificatePath) + ".key";
        (string usual, string other) = certificatePath.EndsWith(".pem", StringComparison.Ordinal) ? (cfssls, openSsls) : (openSsls, cfssls);
        return !File.Exists(usual) && File.Exists(other) ? other : usual;
    }

    // cfssljson chooses the endings of its files, and kubeadm, for one, has others.
    private static string Move(string written, string wanted) =>
        written == wanted ? "" : ShellLine.Of($" && mv {written:path} {wanted:path}");

    private string Authority(string path, EtcdRole role, X509Certificate2 certificate, IEnumerable<string> moreHosts)
    {
        string hosts = string.Join(',', AlternativeNames.Of(certificate).ToHosts().Concat(moreHosts).Distinct(StringComparer.OrdinalIgnoreCase));
        string hostFlag = hosts.Length > 0 ? ShellLine.Of($" -hostname={hosts}") : "";
        // Without profiles cfssl issues for a year, for servers and clients alike.
        string configFlag = File.Exists(_profiles) ? ShellLine.Of($" -config={_profiles}") : "";
        string peerAuthority = Path.Combine(Path.GetDirectoryName(_authority) ?? "", "peer-ca.pem");
        string ca = Path.GetFileName(path) == "peer.pem" && File.Exists(peerAuthority) ? peerAuthority : _authority;
        return ShellLine.Of($"-ca={ca} -ca-key={KeyPathOf(ca)}{configFlag:ready} -profile={ClusterProfiles.NameOf(role)}{hostFlag:ready}");
    }

    // Members and clients of a set-up have copies of ca.pem; the key and the profiles are in its folder ca/ (see ClusterLayout).
    private static string? FindHome(string authorityPath)
    {
        string folder = Path.GetDirectoryName(authorityPath) is { Length: > 0 } named ? named : ".";
        return new[] { folder, Path.Combine(folder, "..", "ca"), Path.Combine(folder, "..", "..", "ca") }
            .Where(home =>
                File.Exists(new PairPath(Path.Combine(home, "ca")).Key) && BeginsWith(authorityPath, Path.Combine(home, "ca.pem")))
            .Select(static home => home.Contains("..", StringComparison.Ordinal) ? Path.GetRelativePath(".", home) : home)
            .FirstOrDefault();
    }

    private static bool BeginsWith(string bundle, string other) =>
        File.Exists(other) && InputFile.Read(bundle).AsSpan().StartsWith(InputFile.Read(other));

    private static string WithoutExtension(string path) =>
        path.EndsWith(".pem", StringComparison.Ordinal) ? path[..^".pem".Length] : Path.ChangeExtension(path, null);
}
