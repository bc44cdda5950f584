using System.Security.Cryptography.X509Certificates;
using Etcd.Certificates.Errors;
using Etcd.Certificates.Keys;
using Etcd.Certificates.Reading;
using Etcd.Cryptography;
using Etcd.Enrollment.Rotating;
using Etcd.Pki.Cluster;
using Etcd.Pki.Managed;
using Etcd.Pki.Rotating;
using Etcd.Protocol.Certificates;

namespace Etcd.Enrollment.Authority;

/// <summary>The CAs of a managed cluster with their keys, and the state of their rotation, as one member has them.</summary>
/// <remarks>Immutable. Its text is described in docs/formats/certificates.md.</remarks>
public sealed record ClusterAuthority
{
    /// <summary>The latest version of its text. The earliest one that can hold it is written.</summary>
    internal const int Version = 4;

    /// <summary>The first version that has a renamed CA, a cross-signed root and spare certificates.</summary>
    internal const int CompanyVersion = 4;

    /// <summary>The first version that has ML-DSA, and a CA of the peers that is newer than that of the clients.</summary>
    internal const int KeyTypeVersion = 4;

    private const string Magic = "etcd-authority", RequestStep = "request", LastLine = "end\n";
    private const string CompanyLabel = "COMPANY CERTIFICATE", NextCompanyLabel = "NEXT COMPANY CERTIFICATE";
    private const string SpareLabel = "SPARE CERTIFICATE";

    /// <summary>A kept CA stops signing this long before it expires, or all clients would be cut off with those that need it.</summary>
    private static readonly TimeSpan s_keptMargin = TimeSpan.FromDays(1);

    private static readonly string[] s_stepNames = ["none", "trust", "callers", "servers"];

    internal ClusterAuthority(CaSet current, CaSet? next = null, RotationStep step = RotationStep.None) =>
        (Current, Next, Step) = (current, next, step);

    public CaSet Current { get; }

    /// <summary>The successors; null unless a rotation is under way.</summary>
    public CaSet? Next { get; }

    public RotationStep Step { get; }

    /// <summary>The rotation stays at its first step until a company's CA has signed the new CA of the clients.</summary>
    public bool AwaitsCompany { get; internal init; }

    public Bridge Bridge { get; internal init; } = Bridge.None;

    public IReadOnlyList<CaSet> Trusted => Next is null ? [Current] : [Current, Next];

    /// <summary>A client's <c>ca.pem</c>.</summary>
    public string ClientBundle => ClientCas + string.Concat(Trusted.Select(static set => set.Client.Company?.Root).Distinct());

    /// <summary>For <c>--peer-trusted-ca-file</c>.</summary>
    public string PeerBundle => string.Concat(Trusted.Select(static set => set.Peer.CertificatePem));

    /// <summary>For <c>--trusted-ca-file</c>: members call each other's client ports with their peer certificates.</summary>
    public string MemberBundle =>
        ClientCas + string.Concat(Trusted.Where(static set => set.Peer != set.Client).Select(static set => set.Peer.CertificatePem));

    /// <summary>The version that a member must read to take part in a rotation from here.</summary>
    internal int NeededVersion => HasMlDsa || Trusted.Any(static set => set.HasNewerPeerCa) ? KeyTypeVersion
        : Bridge.HasRoot || Bridge.Spare.Length > 0 || Trusted.Any(static set => set.Client.IsRenamed) ? CompanyVersion
        : AwaitsCompany || Trusted.Any(static set => set.Client.Company is not null) ? 3
        : 2;

    /// <summary>A member must support ML-DSA to have these CAs.</summary>
    internal bool HasMlDsa => Trusted.SelectMany(static set => new[] { set.Client, set.Peer }).Append(Bridge.Kept)
        .Any(static ca => ca is not null && CaSet.TypeOf(ca).IsMlDsa());

    /// <summary>A rotation is under way, and it leaves the clients' CA as it is.</summary>
    internal bool ReplacesPeersOnly => Next is { HasNewerPeerCa: true };

    private string ClientCas =>
        string.Concat(Trusted.Select(static set => set.Client).Append(Bridge.Kept).Select(static ca => ca?.CertificatePem).Distinct());

    /// <summary>The CAs of a new cluster.</summary>
    /// <param name="type">Null for the default.</param>
    public static ClusterAuthority Create(TimeProvider clock, KeySpec? type = null) => new(CaSet.Create(predecessor: null, clock, type));

    /// <summary>Reads what <see cref="ToText"/> wrote.</summary>
    /// <exception cref="PkiException">The text is damaged, or of a later version.</exception>
    public static ClusterAuthority Parse(string text)
    {
        if (text.Split('\n', 2)[0].TrimEnd().Split(' ') is not [Magic, var version, .. var rest])
            throw new PkiException($"it does not begin with \"{Magic}\"");
        // Stored by sharp.7: versions 1 to 4. Each release writes the lowest version that can hold its CAs.
        if (version is not ("1" or "2" or "3" or "4"))
            throw new PkiException($"its format has version {version}, and this release reads up to version {Version}");
        bool awaits = rest is [RequestStep];
        int step = awaits ? 1 : rest is [var name] ? Array.IndexOf(s_stepNames, name) : -1, inSets = step == 0 ? 4 : 8;
        ILookup<string, PemItem> parts = PemItem.ReadAll(text)
            .ToLookup(static block => block.Label is CompanyLabel or NextCompanyLabel or SpareLabel ? block.Label : "");
        string[] blocks = [.. parts[""].Select(static block => PemItem.Write(block.Label, block.Bytes))];
        string found = text.TrimEnd().EndsWith($"\n{LastLine.TrimEnd()}", StringComparison.Ordinal) ? "4"
            : awaits || parts.Count > 1 ? "3" : blocks.Length > inSets ? "2" : "1";
        if (step < 0 || blocks.Length < inSets || found != version)
            throw new PkiException("it is cut off or damaged");
        bool hasKept = blocks.Length >= inSets + 2 && blocks[^1].Contains("PRIVATE KEY", StringComparison.Ordinal);
        var bridge = new Bridge(CheckedCertificates(blocks[inSets..^(hasKept ? 2 : 0)]), hasKept ? CaAt(blocks.Length - 2) : null)
        {
            Spare = CheckedCertificates(parts[SpareLabel].Select(static block => PemItem.Write("CERTIFICATE", block.Bytes))),
        };
        return new ClusterAuthority(SetAt(0), step == 0 ? null : SetAt(4), (RotationStep)step) { Bridge = bridge, AwaitsCompany = awaits };

        CaSet SetAt(int first) => new(CaAt(first).Under(parts[first == 0 ? CompanyLabel : NextCompanyLabel]), CaAt(first + 2));

        Ca CaAt(int first) => new Ca(blocks[first], blocks[first + 1]).Checked();
    }

    /// <summary>The CA whose turn it is for certificates of that kind at this step.</summary>
    public Ca SignerOf(EtcdRole role)
    {
        CaSet set = RotationMachine.NewCaSigns(Step, role) ? Next! : Current;
        return role == EtcdRole.Peer ? set.Peer : set.Client;
    }

    /// <summary>The same, unless a kept CA signs in its place.</summary>
    public Ca SignerOf(EtcdRole role, DateTimeOffset now)
    {
        using X509Certificate2? kept = role == EtcdRole.Server ? Bridge.Kept?.ReadCertificate() : null;
        return kept is not null && now + s_keptMargin < kept.End() ? Bridge.Kept! : SignerOf(role);
    }

    /// <summary>Everything, private keys included.</summary>
    public string ToText()
    {
        int version = NeededVersion == 2 && Bridge == Bridge.None ? 1 : NeededVersion;
        IEnumerable<Ca> cas = Trusted.SelectMany(static set => new[] { set.Client, set.Peer });
        return $"{Magic} {version} {(AwaitsCompany ? RequestStep : s_stepNames[(int)Step])}\n"
            + string.Concat(cas.Select(static ca => ca.CertificatePem + ca.KeyPem)) + Bridge.Text
            + Labelled(Current.Client.Company?.Pem, CompanyLabel) + Labelled(Next?.Client.Company?.Pem, NextCompanyLabel)
            + Labelled(Bridge.Spare, SpareLabel) + (version >= 4 ? LastLine : "");

        static string Labelled(string? pem, string label) =>
            string.Concat(PemItem.ReadAll(pem ?? "").Select(block => PemItem.Write(label, block.Bytes)));
    }

    /// <summary>The company's chain for a certificate of that kind; null if there is none, or it has expired.</summary>
    internal CompanyChain? CompanyOf(EtcdRole role, DateTimeOffset now) =>
        role == EtcdRole.Server && SignerOf(role, now).Company is { } company && now < company.End ? company : null;

    /// <summary>The hosts that a certificate of that kind must not have under the company's root.</summary>
    internal string[] FindForbidden(EtcdRole role, IEnumerable<string> hosts, DateTimeOffset now) =>
        CompanyOf(role, now)?.FindForbidden(SignerOf(role, now), hosts) ?? [];

    /// <summary>A member that is a step behind must not take a client back to the old CA: the rotation counts it as renewed.</summary>
    internal ClusterAuthority ForRenewalOf(X509Certificate2 shown) => Step == RotationStep.Trust && Next!.Client.HasIssued(shown)
        ? new(Current, Next, RotationStep.Callers) { Bridge = Bridge }
        : this;

    /// <summary>The CAs after a move of the rotation; the same for one that waits.</summary>
    /// <param name="change">Decides which CAs a new rotation makes.</param>
    internal ClusterAuthority After(RotationMove move, TimeProvider clock, CaChange? change = null) => move switch
    {
        RotationMove.RemoveBridge => this with { Bridge = Bridge.None },
        RotationMove.TrustNewCas =>
            new(Current, CaSet.Create(Current, clock, RequestedChange.KeyOf(change), change is { PeersOnly: true }), RotationStep.Trust)
            {
                Bridge = Bridge,
            },
        RotationMove.MoveCallers => new(Current, Next, RotationStep.Callers) { Bridge = Bridge },
        RotationMove.MoveServers => new(Current, Next, RotationStep.Servers) { Bridge = Bridge },
        RotationMove.MoveServersWithBridge when ReplacesPeersOnly => After(RotationMove.MoveServers, clock),
        RotationMove.MoveServersWithBridge =>
            new(Current, Next, RotationStep.Servers) { Bridge = Bridge.Extend(Current.Client, Next!.Client) },
        RotationMove.DropOldCas => new(Next!) { Bridge = Next!.Client.Company is null ? Bridge with { Spare = "" } : Bridge },
        _ => this,
    };

    /// <exception cref="PkiException">One of them is not a certificate.</exception>
    internal static string CheckedCertificates(IEnumerable<string> blocks) => string.Concat(blocks.Select(static block =>
    {
        CertificateReader.ReadOne(block).Dispose();
        return block;
    }));
}
