using Etcd.Certificates.Files;

namespace Etcd.Pki.Cluster;

/// <summary>Where the files of a cluster's set-up lie.</summary>
/// <remarks><code>
/// DIR/ca/            ca.pem ca-key.pem config.json      the CA of servers and clients; config.json is for cfssl
///                    peer-ca.pem peer-ca-key.pem        the CA of peer certificates
///                    next.pem, next-peer.pem, keys      their successors, while a rotation is under way
///                    cross.pem                          cross-signed CAs, which server certificates carry
///                    old-SERIAL.pem …-key.pem           predecessors
///                    issued/NAME.pem revoked.pem        see <see cref="IssueRecords"/>
/// DIR/client/        ca.pem client.pem client-key.pem   the first client
/// DIR/clients/NAME/  the same                           further clients
/// DIR/NAME/ssl/      ca.pem peer-ca.pem revoked.crl server.pem server-key.pem peer.pem peer-key.pem
/// DIR/NAME/          etcd.conf etcd.yaml prepare.sh
/// </code>
/// A set-up without <c>ca/peer-ca.pem</c> has one CA for everything.</remarks>
/// <param name="directory">DIR.</param>
public sealed class ClusterLayout(string directory)
{
    public string Root { get; } = Path.GetFullPath(directory);

    public string AuthorityFolder => Path.Combine(Root, "ca");

    public PairPath Authority => new(Path.Combine(AuthorityFolder, "ca"));

    /// <summary>The new authority of a rotation that is under way.</summary>
    public PairPath NextAuthority => new(Path.Combine(AuthorityFolder, "next"));

    /// <summary>Signs nothing but peer certificates, so that a peer listener that trusts only this CA accepts only members.</summary>
    public PairPath PeerAuthority => new(Path.Combine(AuthorityFolder, "peer-ca"));

    internal PairPath NextPeerAuthority => new(Path.Combine(AuthorityFolder, "next-peer"));

    /// <summary>The peer certificates are from the CA of the clients, so every client passes at the peer port.</summary>
    public bool SharesAuthority =>
        !File.Exists(PeerAuthority.Certificate) && MemberFolders().Any(member => File.Exists(Peer(member).Certificate));

    internal string IssuedFolder => Path.Combine(AuthorityFolder, "issued");

    internal string CrossFile => Path.Combine(AuthorityFolder, "cross.pem");

    internal string RevokedFile => Path.Combine(AuthorityFolder, "revoked.pem");

    internal string FurtherClientsFolder => Path.Combine(Root, "clients");

    public string ProfilesFile => Path.Combine(AuthorityFolder, "config.json");

    public string ClientFolder => Path.Combine(Root, "client");

    public PairPath Client => new(Path.Combine(ClientFolder, "client"));

    public string ClientTrustFile => Path.Combine(ClientFolder, "ca.pem");

    public string MemberFolder(string name) => Path.Combine(Root, name);

    public PairPath Server(string member) => new(Path.Combine(MemberFolder(member), "ssl", "server"));

    public PairPath Peer(string member) => new(Path.Combine(MemberFolder(member), "ssl", "peer"));

    public string MemberTrustFile(string member) => Path.Combine(MemberFolder(member), "ssl", "ca.pem");

    /// <summary>Whom a member trusts at its peer port.</summary>
    public string PeerTrustFile(string member) => Path.Combine(MemberFolder(member), "ssl", "peer-ca.pem");

    internal string RevocationListFile(string member) => Path.Combine(MemberFolder(member), "ssl", "revoked.crl");

    /// <summary>Every member that has a folder here and was not removed, by name.</summary>
    public IReadOnlyList<string> FindMembers()
    {
        var records = new IssueRecords(this);
        return [.. MemberFolders().Where(member => !records.IsRevoked(Peer(member)))];
    }

    /// <summary>Every <c>ca.pem</c> of members and clients.</summary>
    public IEnumerable<string> TrustFiles() => [.. FindMembers().Select(MemberTrustFile), .. Clients().Select(TrustFileOf)];

    /// <summary>Removes what an interrupted run has left behind.</summary>
    public void RemoveLeftovers(IEnumerable<string> members)
    {
        foreach (string folder in members.SelectMany(member => new[] { MemberFolder(member), Path.Combine(MemberFolder(member), "ssl") }))
            AtomicFile.RemoveLeftovers(folder);
        foreach (string folder in Subfolders(FurtherClientsFolder).Concat([AuthorityFolder, IssuedFolder, ClientFolder]))
            AtomicFile.RemoveLeftovers(folder);
    }

    /// <summary>Empty if there are none.</summary>
    internal string ReadCrossCertificates() => File.Exists(CrossFile) ? InputFile.ReadText(CrossFile) : "";

    internal static string TrustFileOf(PairPath client) => Path.Combine(Path.GetDirectoryName(client.BasePath)!, "ca.pem");

    internal IEnumerable<PairPath> Clients() => Subfolders(FurtherClientsFolder)
        .Select(static folder => new PairPath(Path.Combine(folder, "client")))
        .Where(static pair => File.Exists(pair.Certificate))
        .Prepend(Client);

    /// <summary>Where the pair of a common name is: <c>client/</c> belongs to the name that had it first.</summary>
    internal PairPath ClientOf(string name)
    {
        // A common name may have slashes, or consist of dots.
        string folder = name.Trim('.').Length == 0 ? "%" + name : Uri.EscapeDataString(name);
        var further = new PairPath(Path.Combine(FurtherClientsFolder, folder, "client"));
        string? owner = new IssueRecords(this).FirstClientName();
        // Set-ups with one CA may have no record. There, a key without a certificate is taken for root's.
        bool isFree = owner is null && !File.Exists(further.Key) && (name == "root" || !SharesAuthority || !File.Exists(Client.Key));
        return owner == name || isFree ? Client : further;
    }

    /// <summary>Also those of removed members.</summary>
    internal IEnumerable<string> MemberFolders() => Subfolders(Root)
        .Where(static folder => File.Exists(Path.Combine(folder, "ssl", "ca.pem")))
        .Select(static folder => Path.GetFileName(folder));

    private static string[] Subfolders(string folder) =>
        Directory.Exists(folder) ? [.. Directory.GetDirectories(folder).Order(StringComparer.Ordinal)] : [];
}

/// <summary>A certificate file and its key file.</summary>
/// <param name="BasePath">Path without <c>.pem</c>.</param>
public readonly record struct PairPath(string BasePath)
{
    public string Certificate => BasePath + ".pem";

    public string Key => BasePath + "-key.pem";

    /// <summary>Root's key on a member that seals its keys. <see cref="Key"/> is then a link to a copy in memory.</summary>
    internal string SealedKey => BasePath + "-key.sealed";
}
