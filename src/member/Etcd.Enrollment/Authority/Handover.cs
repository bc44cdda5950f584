using System.Security.Cryptography.X509Certificates;
using Etcd.Certificates.Errors;
using Etcd.Certificates.Reading;
using Etcd.Pki.Managed;
using Etcd.Pki.Rotating;

namespace Etcd.Enrollment.Authority;

/// <summary>The switch of the server certificates to a CA under a company's root (docs/adr/0092-under-a-companys-root.md).</summary>
/// <remarks>It has one rule: each kind of client that accepts the members now, with any file that it may hold, must accept them afterwards.
/// </remarks>
internal sealed class Handover
{
    private readonly Bridge _present;
    private readonly Ca _old, _successor;
    private readonly DateTimeOffset _now;
    private readonly X509Certificate2 _root;
    private readonly X509Certificate2? _oldRoot;

    public Handover(Bridge present, Ca old, Ca successor, DateTimeOffset now)
    {
        (_present, _old, _successor, _now) = (present, old, successor, now);
        (_root, _oldRoot) = (successor.Company!.Certificates[^1], old.Company?.Certificates[^1]);
    }

    /// <summary>The <c>ca.pem</c> that clients have between two rotations.</summary>
    public static X509Certificate2[] BundleOf(Ca ca, Bridge bridge) =>
        CertificateReader.FindAll(ca.CertificatePem + bridge.Kept?.CertificatePem + ca.Company?.Root);

    /// <summary>The bridge that cuts off the fewest clients, and then serves the most that trust only the new root. Those with a root count
    /// first, because a restart does not help them.</summary>
    public Bridge ChooseBridge()
    {
        ILookup<bool, TrustFile> files = FilesWith([]).ToLookup(static file => file.IsBundle);
        return _present.Extensions(_old, _successor).MinBy(bridge =>
        {
            var trial = ChainTrial.Of(_successor, bridge, _now);
            int CountCutOff(bool isBundle) => files[isBundle].Sum(file => file.CutOffBy(trial).Length);
            return (CountCutOff(isBundle: false), CountCutOff(isBundle: true), trial.Judge([_root]).Length);
        })!;
    }

    /// <param name="given">The operator's certificates. An old root among them declares that clients trust the new one beside it.</param>
    /// <exception cref="PkiException">A client would be cut off.</exception>
    public void Check(IReadOnlyList<X509Certificate2> given)
    {
        var trial = ChainTrial.Of(_successor, ChooseBridge(), _now);
        X509Certificate2[] roots = [.. given.Where(CompanyChain.IsRoot)];
        foreach (TrustFile file in FilesWith(roots))
        {
            // The renewed ca.pem of strict clients works, so a note is enough.
            Rejection[] all = [.. file.CutOffBy(trial).Where(one => !file.IsBundle || !one.IsStrict)];
            if (all.Length == 0)
                continue;
            bool isLeftRoot = file.Cas is [var only] && IsOldRoot(only) && !CaReference.IsSameCa(only, _root);
            if (isLeftRoot && !roots.Any(IsOldRoot))
            {
                throw new PkiException(
                    $"clients that trust {file.Name} would reject the members: the certificate is under the new root \"{_root.Subject}\""
                        + (given.Any(IsCrossSignedRoot) ? ", and its cross certificate does not lead them there" : ""),
                    "give them the new root beside the old one; then name both: --ca-certificate SIGNED.pem,ROOT.pem,OLD-ROOT.pem");
            }
            if (!isLeftRoot)
            {
                throw new PkiException(
                    Rejection.Describe(all, file.Name),
                    $"{all[0].Fix}; or add --skip-clients, which cuts them off and waits for no client");
            }
        }
    }

    private bool IsCrossSignedRoot(X509Certificate2 ca) => ca.Subject == _root.Subject && !CompanyChain.IsRoot(ca);

    private bool IsOldRoot(X509Certificate2 root) => _oldRoot is not null && CaReference.IsSameCa(root, _oldRoot);

    /// <param name="given">May have further issues of the two roots.</param>
    private IEnumerable<TrustFile> FilesWith(X509Certificate2[] given)
    {
        var before = ChainTrial.Of(_old, _present, _now);
        X509Certificate2[] earlier = BundleOf(_old, _present);
        yield return Holding("the earlier ca.pem", earlier) with { IsBundle = true };
        yield return Holding("their renewed ca.pem", [.. earlier, _successor.ReadCertificate(), _root]) with { IsBundle = true };
        if (_oldRoot is null)
            yield break;
        X509Certificate2[] issues = [_oldRoot, _root, .. given.Where(root => IsOldRoot(root) || CaReference.IsSameCa(root, _root))];
        yield return Holding("both roots", [_oldRoot, _root]);
        foreach (X509Certificate2 root in issues.DistinctBy(static root => root.Thumbprint))
            yield return Holding($"only the root \"{root.Subject}\" of {root.Start():yyyy-MM-dd} to {root.End():yyyy-MM-dd}", [root]);

        TrustFile Holding(string name, X509Certificate2[] cas) => new(name, cas, [.. before.Judge(cas).Select(static one => one.Kind)]);
    }

    /// <param name="Failing">The kinds that reject the members with this file already.</param>
    private sealed record TrustFile(string Name, X509Certificate2[] Cas, ClientKind[] Failing)
    {
        /// <summary>A <c>ca.pem</c> of the cluster.</summary>
        public bool IsBundle { get; init; }

        public Rejection[] CutOffBy(ChainTrial trial) => [.. trial.Judge(Cas).Where(one => !Failing.Contains(one.Kind))];
    }
}
