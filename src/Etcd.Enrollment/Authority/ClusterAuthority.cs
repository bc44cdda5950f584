using Etcd.Pki.Cluster;
using Etcd.Pki.Errors;
using Etcd.Pki.Pem;

namespace Etcd.Enrollment.Authority;

/// <summary>The CAs of a managed cluster with their keys, and the state of their rotation, as one member has them.</summary>
/// <remarks>Immutable. Its text is described in docs/formats/certificates.md.</remarks>
public sealed record ClusterAuthority
{
    private const string Magic = "etcd-authority", Version = "1";

    private static readonly string[] s_stepNames = ["none", "trust", "callers", "servers"];

    internal ClusterAuthority(CaSet current, CaSet? next = null, RotationStep step = RotationStep.None) =>
        (Current, Next, Step) = (current, next, step);

    public CaSet Current { get; }

    /// <summary>The successors; null unless a rotation is under way.</summary>
    public CaSet? Next { get; }

    public RotationStep Step { get; }

    public IReadOnlyList<CaSet> Trusted => Next is null ? [Current] : [Current, Next];

    /// <summary>A client's <c>ca.pem</c>.</summary>
    public string ClientBundle => string.Concat(Trusted.Select(static set => set.Client.CertificatePem));

    /// <summary>For <c>--peer-trusted-ca-file</c>.</summary>
    public string PeerBundle => string.Concat(Trusted.Select(static set => set.Peer.CertificatePem));

    /// <summary>For <c>--trusted-ca-file</c>: members call each other's client ports with their peer certificates.</summary>
    public string MemberBundle => ClientBundle + PeerBundle;

    /// <summary>The CAs of a new cluster.</summary>
    public static ClusterAuthority Create(TimeProvider clock) => new(CaSet.Create(predecessor: null, clock));

    /// <summary>Reads what <see cref="ToText"/> wrote.</summary>
    /// <exception cref="PkiException">The text is damaged, or of a later version.</exception>
    public static ClusterAuthority Parse(string text)
    {
        if (text.Split('\n', 2)[0].TrimEnd().Split(' ') is not [Magic, var version, .. var rest])
            throw new PkiException($"it does not begin with \"{Magic}\"");
        if (version != Version)
            throw new PkiException($"its format has version {version}, and this release reads version {Version}");
        int step = rest is [var name] ? Array.IndexOf(s_stepNames, name) : -1;
        string[] blocks = [.. PemBlock.ReadAll(text).Select(static block => PemBlock.Write(block.Label, block.Bytes))];
        if (step < 0 || blocks.Length != (step == 0 ? 4 : 8))
            throw new PkiException("it is cut off or damaged");
        return new ClusterAuthority(SetAt(0), step == 0 ? null : SetAt(4), (RotationStep)step);

        CaSet SetAt(int first) => new(CaAt(first), CaAt(first + 2));

        Ca CaAt(int first) => new Ca(blocks[first], blocks[first + 1]).Checked();
    }

    /// <summary>The CA that issues certificates of that kind at this step.</summary>
    public Ca SignerOf(EtcdRole role)
    {
        CaSet set = Step >= (role == EtcdRole.Server ? RotationStep.Servers : RotationStep.Callers) ? Next! : Current;
        return role == EtcdRole.Peer ? set.Peer : set.Client;
    }

    /// <summary>Everything, private keys included.</summary>
    public string ToText() => $"{Magic} {Version} {s_stepNames[(int)Step]}\n" + string.Concat(
        Trusted.SelectMany(static set => new[] { set.Client, set.Peer }).Select(static ca => ca.CertificatePem + ca.KeyPem));
}
