using System.Security.Cryptography.X509Certificates;
using Etcd.Certificates.Errors;
using Etcd.Certificates.Files;
using Etcd.Certificates.Keys;
using Etcd.Certificates.Reading;
using Etcd.Certificates.Verifying;
using Etcd.Foundation;
using Etcd.Pki.Rotating;
using Etcd.Pki.Text;

namespace Etcd.Pki.Cluster;

/// <summary>How far a rotation has come; each stage may be repeated and may have been interrupted anywhere.</summary>
public enum RotationStage
{
    /// <summary>No rotation is under way.</summary>
    None = 0,

    /// <summary>A new authority exists and everybody shall trust both.</summary>
    TrustBoth = 1,

    /// <summary>Every certificate is from the new authority; the old one is still trusted.</summary>
    Reissued = 2,
}

/// <summary>Drives <see cref="RotationMachine"/> for a folder of <c>pki up</c>, in three stages with a roll-out after each.</summary>
/// <remarks><code>
///            signs   trusted       members and clients need afterwards
/// 1 trust    old     old + new     ca.pem
/// 2 reissue  new     old + new     the new certificates; those of servers carry the new CA, signed by the old
/// 3 drop     new     new           ca.pem
/// </code>
/// Members read both at the next handshake. Go's etcd reads certificates so, but ca.pem only when it starts.
/// What marks a rotation is the file <c>ca/next.pem</c>, or <c>ca/next-peer.pem</c> for the CA of the peers: it is renamed last in stage 3.
/// Rotating the peer CA of a set-up that has none gives it one.</remarks>
public sealed class CaRotation(string directory, TimeProvider clock, PkiLog log)
{
    private readonly ClusterLayout _layout = new(directory);

    /// <summary>A new authority exists that has not taken the old one's place yet.</summary>
    public bool IsUnderWay => ReplacesClientAuthority || ReplacesPeerAuthority;

    /// <summary>The rotation that is under way includes the CA of servers and clients.</summary>
    public bool ReplacesClientAuthority => File.Exists(_layout.NextAuthority.Certificate);

    private bool ReplacesPeerAuthority => File.Exists(_layout.NextPeerAuthority.Certificate);

    /// <summary>Stage 2 does not cross-sign, so programs that have not read the new CA are cut off.</summary>
    public bool EndsOldTrust { get; init; }

    /// <summary>Programs that know only an earlier CA accept the server certificates.</summary>
    public bool ServesEarlierCas => File.Exists(_layout.CrossFile);

    // Stored by sharp.3: CAs whose path length limit forbids cross-signing.
    /// <summary>Stage 2 has left the server certificates alone, as the old CA cannot cross-sign. <see cref="Retire"/> goes on.</summary>
    /// <exception cref="PkiException">The folder has no set-up, or a file is broken.</exception>
    public bool WaitsForRetire =>
        Step is RotationStep.Callers && RotationMachine.Decide(FactsAt(RotationStep.Callers)) == RotationMove.WaitForOperator;

    /// <summary>The last stage that is complete.</summary>
    /// <exception cref="PkiException">The folder has no set-up, or a file is broken.</exception>
    public RotationStage Completed => Step switch
    {
        RotationStep.None => RotationStage.None,
        RotationStep.Servers => RotationStage.Reissued,
        _ => RotationStage.TrustBoth,
    };

    /// <summary>The last step that every file has taken.</summary>
    private RotationStep Step
    {
        get
        {
            CheckLayout();
            IReadOnlyList<string> members = _layout.FindMembers();
            IEnumerable<string> peerFiles = members.Select(_layout.MemberTrustFile)
                .Concat(_layout.SharesAuthority ? [] : members.Select(_layout.PeerTrustFile));
            if (!IsUnderWay || !AllTrust(_layout.TrustFiles(), _layout.NextAuthority) || !AllTrust(peerFiles, _layout.NextPeerAuthority))
                return RotationStep.None;
            return FindForeign(RotationStep.Callers) is not null ? RotationStep.Trust
                : FindForeign(RotationStep.Servers) is not null ? RotationStep.Callers
                : RotationStep.Servers;
        }
    }

    /// <summary>Makes new authorities if there are none yet, and makes everybody trust old and new.</summary>
    /// <exception cref="PkiException">A file cannot be read or written.</exception>
    public IReadOnlyList<SetupAction> TrustBoth(KeySpec key, TimeSpan life) => Begin(peersOnly: false, key, life);

    /// <summary>Whether the rotation replaces a CA with one of ML-DSA that had another type.</summary>
    /// <param name="key">Of a rotation that is about to begin; null for the one that is under way.</param>
    internal bool BringsMlDsa(KeySpec? key)
    {
        CheckLayout();
        return new[] { _layout.NextAuthority, _layout.NextPeerAuthority }
            .Any(next => (key ?? Authorities.TypeOf(next)).IsMlDsa() && !TypeBefore(next).IsMlDsa());
    }

    /// <summary>Issues every certificate again, for the same names and usages, from the new authority. The keys stay, unless the type
    /// changes to or from ML-DSA. See also <see cref="WaitsForRetire"/>.</summary>
    /// <exception cref="PkiException">Stage 1 is not complete, or a file cannot be read or written.</exception>
    public IReadOnlyList<SetupAction> Reissue(TimeSpan life)
    {
        Authorities.CheckLife(life, "--life");
        if (Step == RotationStep.None)
        {
            throw new PkiException(
                "stage 1 is not complete", "run it first: --stage 1; members would reject a certificate of a CA that they do not trust");
        }
        // From the start, so that a run that is repeated lists every file.
        return Drive(RotationStep.Trust, RotationStep.Servers, life, EndsOldTrust);
    }

    /// <summary>Takes the cross-signed CAs out of the server certificates, and completes a stage 2 that waits for this.</summary>
    /// <param name="life">Of the certificates of that stage.</param>
    /// <exception cref="PkiException">A file cannot be read or written.</exception>
    public IReadOnlyList<SetupAction> Retire(TimeSpan life)
    {
        Authorities.CheckLife(life, "--life");
        RotationStep step = Step;
        return Drive(step, step == RotationStep.Callers ? RotationStep.Servers : step, life, endsOldTrust: true);
    }

    /// <summary>Makes everybody forget the old authority and puts the new one in its place.</summary>
    /// <exception cref="PkiException">Stage 2 is not complete, or a file cannot be read or written.</exception>
    public IReadOnlyList<SetupAction> DropOld()
    {
        CheckLayout();
        if (!IsUnderWay)
            throw new PkiException("no rotation is under way", "begin with --stage 1");
        if (FindForeign(RotationStep.Servers) is { } first)
        {
            throw new PkiException(
                $"{first} is still from the old authority",
                WaitsForRetire
                    ? ShellLine.Of($"restart every client that keeps running, then run: etcdctl pki retire --out {directory}")
                    : "run stage 2 first: --stage 2");
        }
        return Drive(RotationStep.Servers, RotationStep.None, TimeSpan.Zero, EndsOldTrust);
    }

    /// <summary>Makes the machine's moves until it is done, or waits for the operator.</summary>
    private List<SetupAction> Drive(RotationStep step, RotationStep goal, TimeSpan life, bool endsOldTrust)
    {
        _layout.RemoveLeftovers(_layout.FindMembers());
        var actions = new List<SetupAction>();
        while (true)
        {
            switch (RotationMachine.Decide(FactsAt(step) with { IsAtGoal = step == goal, EndsOldTrust = endsOldTrust }))
            {
                case RotationMove.RemoveBridge:
                    RemoveBridge(actions);
                    break;
                case RotationMove.MoveCallers:
                    Move(step = RotationStep.Callers, life, actions);
                    break;
                case RotationMove.MoveServersWithBridge:
                    CrossSign(actions);
                    Move(step = RotationStep.Servers, life, actions);
                    break;
                case RotationMove.MoveServers:
                    Move(step = RotationStep.Servers, life, actions);
                    break;
                case RotationMove.DropOldCas:
                    Drop(actions);
                    step = RotationStep.None;
                    break;
                default:
                    return actions;
            }
        }
    }

    private RotationFacts FactsAt(RotationStep step) =>
        new(step) { HasBridge = ServesEarlierCas, CanBridge = step == RotationStep.Callers && (!NeedsCrossSignature() || CanCrossSign()) };

    /// <summary>Not after the servers have moved: the operator may have decided against it.</summary>
    private bool NeedsCrossSignature() => FindForeign(RotationStep.Servers) is not null && ChainOf(_layout.NextAuthority).Length == 0;

    private bool CanCrossSign()
    {
        using X509Certificate2 old = ReadCertificate(_layout.Authority.Certificate);
        return CrossCertificates.CanExtend(ChainOf(_layout.Authority), old);
    }

    private string ChainOf(PairPath authority)
    {
        using X509Certificate2 ca = ReadCertificate(authority.Certificate);
        return CrossCertificates.ChainOf(ca, _layout.ReadCrossCertificates(), clock.GetUtcNow());
    }

    private void CrossSign(List<SetupAction> actions)
    {
        if (!NeedsCrossSignature())
            return;
        using X509Certificate2 next = ReadCertificate(_layout.NextAuthority.Certificate);
        (X509Certificate2 old, PrivateKey key) = Authorities.Read(_layout.Authority);
        using (old)
        using (key)
        {
            string all = CrossCertificates.Sign(next, old, key) + ChainOf(_layout.Authority);
            actions.Add(ClusterSetup.EnsureText(_layout.CrossFile, all, isForced: true));
        }
    }

    // The list goes last: it tells a repeated run that there is something to do.
    private void RemoveBridge(List<SetupAction> actions)
    {
        actions.AddRange(_layout.FindMembers().Select(_layout.Server).Where(static server => File.Exists(server.Certificate))
            .Select(static server => PairIssuer.EnsureChain(server, "")).OfType<SetupAction>());
        try
        {
            File.Delete(_layout.CrossFile);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw new PkiException($"remove {_layout.CrossFile}: {InputFile.Reason(error)}");
        }
    }

    /// <summary>Reissues the certificates whose turn it is at that step.</summary>
    private void Move(RotationStep step, TimeSpan life, List<SetupAction> actions)
    {
        var records = new IssueRecords(_layout);
        records.Update();
        foreach ((PairPath pair, EtcdRole role, PairPath next) in PairsToMove(step).Except(PairsToMove(step - 1)))
        {
            string crossSigned = _layout.ReadCrossCertificates();
            (X509Certificate2 ca, PrivateKey key) = Authorities.Read(next);
            using var issuer =
                new PairIssuer(ca, key, life, TimeSpan.Zero, KeyTypes.TypeOf(key), clock, log) { CrossSigned = crossSigned };
            actions.Add(issuer.Move(pair, role));
        }
        records.Update();
    }

    private void Drop(List<SetupAction> actions)
    {
        WriteTrust(
            TrustedFiles.Bundle(ReplacesClientAuthority ? _layout.NextAuthority : _layout.Authority),
            TrustedFiles.Bundle(ReplacesPeerAuthority ? _layout.NextPeerAuthority : _layout.PeerAuthority),
            hasPeerFile: ReplacesPeerAuthority || !_layout.SharesAuthority, actions);
        if (ReplacesPeerAuthority && _layout.SharesAuthority)
            UsePeerAuthority(actions);
        Replace(_layout.PeerAuthority, _layout.NextPeerAuthority, actions);
        Replace(_layout.Authority, _layout.NextAuthority, actions);
    }

    /// <summary>The type of the CA that one replaces, unless that is too weak for a new key.</summary>
    private KeySpec TypeBefore(PairPath next) =>
        Authorities.TypeOf(next == _layout.NextAuthority || _layout.SharesAuthority ? _layout.Authority : _layout.PeerAuthority)
            is { } type and not { Algorithm: "rsa", Bits: < KeySpec.SmallestRsaBits } ? type : KeySpec.Default;

    /// <summary>Stage 1.</summary>
    /// <param name="key">Null keeps the type of each CA.</param>
    internal List<SetupAction> Begin(bool peersOnly, KeySpec? key, TimeSpan life)
    {
        CheckLayout();
        PairPath[] successors = peersOnly ? [_layout.NextPeerAuthority]
            : _layout.SharesAuthority ? [_layout.NextAuthority]
            : [_layout.NextAuthority, _layout.NextPeerAuthority];
        foreach (PairPath next in successors)
        {
            (key ?? TypeBefore(next)).Check();
            if (Authorities.TypeOf(next) is { } made && key is not null && made != key && (made.IsMlDsa() || key.IsMlDsa()))
            {
                throw new PkiException(
                    $"another rotation is under way, to {KeyTypes.NameOf(made)}",
                    ShellLine.Of($"complete it first: etcdctl pki rotate --out {directory}"));
            }
        }
        Authorities.CheckLife(life, "--ca-life");
        bool isPeerHalfMoved = ReplacesPeerAuthority && !File.Exists(_layout.PeerAuthority.Certificate)
            && File.Exists(_layout.PeerTrustFile(_layout.FindMembers()[0]));
        if (isPeerHalfMoved || (!File.Exists(_layout.Authority.Certificate) && ReplacesClientAuthority))
            throw new PkiException("a rotation is almost over: stage 3 was interrupted", "finish it: --stage 3; then begin another");
        _layout.RemoveLeftovers(_layout.FindMembers());
        var actions = new List<SetupAction>();
        foreach (PairPath next in successors)
        {
            bool exists = File.Exists(next.Certificate);
            // A key alone is what an interruption leaves behind: it is used.
            if (!exists && File.Exists(next.Key))
                Authorities.CertifyKey(next, life, clock).Dispose();
            else if (!exists)
                Authorities.Create(next, key ?? TypeBefore(next), life, clock, log).Dispose();
            actions.Add(new SetupAction(next.Certificate, exists ? SetupOutcome.Kept : SetupOutcome.Created));
        }
        WriteTrust(
            TrustedFiles.Bundle(_layout.Authority, _layout.NextAuthority),
            TrustedFiles.Bundle(_layout.PeerAuthority, _layout.NextPeerAuthority),
            hasPeerFile: !_layout.SharesAuthority, actions);
        return actions;
    }

    /// <summary>Every pair that a new authority signs at that step, with that authority.</summary>
    private List<(PairPath Pair, EtcdRole Role, PairPath Next)> PairsToMove(RotationStep step)
    {
        PairPath main = _layout.NextAuthority, peer = ReplacesPeerAuthority || !_layout.SharesAuthority ? _layout.NextPeerAuthority : main;
        var pairs = new List<(PairPath Pair, EtcdRole Role, PairPath Next)>();
        foreach (string member in _layout.FindMembers())
            pairs.AddRange((_layout.Server(member), EtcdRole.Server, main), (_layout.Peer(member), EtcdRole.Peer, peer));
        pairs.AddRange(_layout.Clients().Select(client => (client, EtcdRole.Client, main)));
        return pairs.FindAll(each =>
            RotationMachine.NewCaSigns(step, each.Role) && File.Exists(each.Next.Certificate) && File.Exists(each.Pair.Certificate));
    }

    private void UsePeerAuthority(List<SetupAction> actions)
    {
        (X509Certificate2 ca, PrivateKey key) = Authorities.Read(_layout.Authority);
        using (ca)
        using (key)
            actions.AddRange(_layout.FindMembers().Select(member => TrustedFiles.WriteRevocationList(_layout, member, ca, key, clock)));
        // Stored by sharp.2: settings that name one CA for members and clients.
        IEnumerable<string> files = _layout.FindMembers().Select(_layout.MemberFolder)
            .SelectMany(static folder => new[] { Path.Combine(folder, "etcd.conf"), Path.Combine(folder, "etcd.yaml") });
        foreach (string file in files.Where(File.Exists))
        {
            bool isYaml = file.EndsWith(".yaml", StringComparison.Ordinal);
            actions.Add(MemberFiles.WithPeerAuthority(InputFile.ReadText(file), isYaml) is { } text
                ? ClusterSetup.EnsureText(file, text, isForced: true)
                : new SetupAction(file, SetupOutcome.Kept, "it was edited: set peer-trusted-ca-file to ssl/peer-ca.pem yourself"));
        }
    }

    private void Replace(PairPath old, PairPath next, List<SetupAction> actions)
    {
        if (!File.Exists(next.Certificate))
            return;
        ArchiveOld(old, actions);
        Promote(next.Key, old.Key);
        Promote(next.Certificate, old.Certificate);
        actions.Add(new SetupAction(old.Certificate, SetupOutcome.Replaced));
    }

    // The key goes first: its new name has the certificate's serial number, which is gone once the certificate has moved.
    private void ArchiveOld(PairPath old, List<SetupAction> actions)
    {
        if (!File.Exists(old.Certificate))
            return; // An interrupted run got this far.
        using X509Certificate2 certificate = ReadCertificate(old.Certificate);
        var archive = new PairPath(Path.Combine(_layout.AuthorityFolder, $"old-{certificate.SerialNumber}"));
        if (File.Exists(old.Key))
            Promote(old.Key, archive.Key);
        Promote(old.Certificate, archive.Certificate);
        actions.Add(new SetupAction(archive.Certificate, SetupOutcome.Created, "the old authority, kept for the record; its key can be destroyed"));
    }

    private void WriteTrust(string main, string peer, bool hasPeerFile, List<SetupAction> actions)
    {
        foreach (string member in _layout.FindMembers())
            actions.AddRange(TrustedFiles.WriteForMember(_layout, member, main, peer, hasPeerFile));
        actions.AddRange(
            _layout.Clients().Select(client => ClusterSetup.EnsureText(ClusterLayout.TrustFileOf(client), main, isForced: true)));
    }

    /// <summary>A certificate that a new authority should sign at that step, and has not; null if there is none.</summary>
    private string? FindForeign(RotationStep step)
    {
        foreach ((PairPath pair, _, PairPath next) in PairsToMove(step))
        {
            using X509Certificate2 certificate = ReadCertificate(pair.Certificate), ca = ReadCertificate(next.Certificate);
            if (!CertificateSignature.IsSignedBy(certificate, ca))
                return pair.Certificate;
        }
        return null;
    }

    private static bool AllTrust(IEnumerable<string> files, PairPath next)
    {
        if (!File.Exists(next.Certificate))
            return true;
        using X509Certificate2 ca = ReadCertificate(next.Certificate);
        return files.All(file => Trusts(file, ca));
    }

    private static bool Trusts(string file, X509Certificate2 ca) =>
        File.Exists(file) && CertificateReader.ReadAll(InputFile.ReadText(file)).Any(trusted => trusted.RawDataMemory.Span.SequenceEqual(ca.RawDataMemory.Span));

    private void CheckLayout()
    {
        if (_layout.FindMembers().Count == 0)
            throw new PkiException($"{_layout.Root} does not contain the set-up of a cluster", "--out names the folder that etcdctl pki up has written");
    }

    private static X509Certificate2 ReadCertificate(string path) => PairIssuer.ReadLeaf(path);

    private static void Promote(string from, string to)
    {
        if (!File.Exists(from))
            return; // An interrupted run got this far.
        AtomicFile.Rename(from, to);
    }
}
