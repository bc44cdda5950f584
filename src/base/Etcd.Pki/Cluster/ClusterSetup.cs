using System.Security.Cryptography.X509Certificates;
using System.Text;
using Etcd.Certificates.Errors;
using Etcd.Certificates.Files;
using Etcd.Certificates.Keys;
using Etcd.Foundation;
using Etcd.Foundation.Files;
using Etcd.Pki.Signing;
using Etcd.Pki.Text;

namespace Etcd.Pki.Cluster;

/// <summary>Writes everything that a cluster with mutual TLS needs, and on later runs renews what is near its end.</summary>
/// <param name="clock">Decides what is near its end.</param>
/// <param name="log">Shows that long work goes on.</param>
public sealed class ClusterSetup(TimeProvider clock, PkiLog log)
{
    private const string Forced = "forced";

    /// <summary>Makes, renews or keeps every file of the plan.</summary>
    /// <exception cref="PkiException">The plan contradicts what is there, or a file cannot be read or written.</exception>
    public IReadOnlyList<SetupAction> Apply(ClusterPlan plan)
    {
        plan.Key.Check();
        Authorities.CheckLife(plan.AuthorityLife, "--ca-life");
        Authorities.CheckLife(plan.CertificateLife, "--life");
        if (plan.InstallDirectory?.Any(char.IsControl) == true)
            throw new PkiException("--install-dir has a control character, which a systemd unit cannot name", "choose another folder");
        var layout = new ClusterLayout(plan.Directory);
        if (new CaRotation(plan.Directory, clock, log).IsUnderWay)
            throw new PkiException(
                $"{layout.Root}: the authority is being rotated",
                ShellLine.Of($"finish it first: etcdctl pki rotate --out {plan.Directory}"));
        CheckKeyType(plan, layout);
        PairPath client = layout.ClientOf(plan.ClientName);
        if (plan.Members.Any(static member => member.Name == "clients") && (client != layout.Client || layout.Clients().Skip(1).Any()))
            throw new PkiException("a member cannot be called \"clients\"", "that folder holds the keys of clients: choose another name");
        bool isShared = layout.SharesAuthority;
        CreateFolders(plan, layout, client);
        layout.RemoveLeftovers(plan.Members.Select(static member => member.Name));
        var actions = new List<SetupAction>();
        (X509Certificate2 ca, PrivateKey caKey) = EnsureAuthority(plan, layout.Authority, actions);
        using PairIssuer issuer = NewIssuer(plan, (ca, caKey));
        using PairIssuer? peerIssuer = isShared ? null : NewIssuer(plan, EnsureAuthority(plan, layout.PeerAuthority, actions));
        var records = new IssueRecords(layout);
        records.Update();
        RevokeRemoved(plan, layout, records, actions);
        string trust = TrustedFiles.Bundle(layout.Authority), peerTrust = TrustedFiles.Bundle(layout.PeerAuthority);
        foreach (ClusterMember member in plan.Members)
        {
            actions.AddRange(TrustedFiles.WriteForMember(layout, member.Name, trust, peerTrust, hasPeerFile: !isShared));
            if (!isShared)
                actions.Add(TrustedFiles.WriteRevocationList(layout, member.Name, ca, caKey, clock));
            EnsureMember(plan, layout, member, issuer, peerIssuer, actions);
        }
        actions.Add(issuer.Ensure(client, EtcdRole.Client, plan.ClientName, [], plan.IsForced ? Forced : null));
        // One command from cron keeps every client alive. Another name's key is never touched.
        actions.AddRange(layout.Clients()
            .Where(other => other != client && File.Exists(other.Certificate) && File.Exists(other.Key))
            .Select(other => issuer.Renew(other, EtcdRole.Client)));
        actions.AddRange(layout.Clients().Select(pair => EnsureText(ClusterLayout.TrustFileOf(pair), trust, isForced: true)));
        actions.Add(EnsureText(layout.ProfilesFile, ClusterProfiles.ToJson(plan.CertificateLife), plan.IsForced));
        records.Update();
        return actions;
    }

    /// <summary>The commands that bring the files to the members and start them, one per line.</summary>
    public static IReadOnlyList<string> NextCommands(ClusterPlan plan) => SetupAdvice.Commands(plan);

    /// <summary>What is unsafe about the folder after <see cref="Apply"/>, each with the commands that fix it on further lines.</summary>
    public static IReadOnlyList<string> Warnings(ClusterPlan plan) =>
        [.. SetupAdvice.Warnings(plan), .. plan.Key.IsMlDsa() ? [KeyTypes.ClientWarning] : (string[])[]];

    internal static void CreateFolder(string folder, bool isPrivate = false)
    {
        try
        {
            if (isPrivate)
                RealFileSystem.CreatePrivateDirectory(folder);
            else
                Directory.CreateDirectory(folder);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw new PkiException($"mkdir {folder}: {InputFile.Reason(error)}", "--out names a folder that can be written");
        }
    }

    /// <summary>The CAs would stay, and the operator would take the cluster for post-quantum.</summary>
    private static void CheckKeyType(ClusterPlan plan, ClusterLayout layout)
    {
        PairPath[] cas = plan.Key.IsMlDsa() ? [layout.Authority, layout.PeerAuthority] : [];
        foreach (PairPath ca in cas.Where(ca => File.Exists(ca.Certificate) && Authorities.TypeOf(ca) != plan.Key))
        {
            throw new PkiException(
                $"{ca.Certificate} has a key of the type {KeyTypes.NameOf(Authorities.TypeOf(ca))}, and pki up replaces no CA",
                ShellLine.Of($"leave --key-type out; or run: etcdctl pki rotate --out {plan.Directory} --stage 1 "
                    + $"--key-type {KeyTypes.NameOf(plan.Key)}"));
        }
    }

    private static void CreateFolders(ClusterPlan plan, ClusterLayout layout, PairPath client)
    {
        CreateFolder(layout.Root);
        // The authority's folder is for its owner only; the members' folders hold keys with a mode of their own.
        CreateFolder(layout.AuthorityFolder, isPrivate: true);
        CreateFolder(layout.ClientFolder);
        CreateFolder(Path.GetDirectoryName(client.BasePath)!);
        foreach (ClusterMember member in plan.Members)
            CreateFolder(Path.Combine(layout.MemberFolder(member.Name), "ssl"));
    }

    private static void RevokeRemoved(ClusterPlan plan, ClusterLayout layout, IssueRecords records, List<SetupAction> actions)
    {
        string[] known = [.. records.Members.Order(StringComparer.Ordinal)];
        string[] absent = [.. known.Except(plan.Members.Select(static member => member.Name), StringComparer.Ordinal)];
        // A command that names only a few members is a mistake more often than a removal, and revoking the others would end the quorum.
        if (absent.Length * 2 > known.Length)
            return;
        foreach (string member in absent)
        {
            records.Revoke(member);
            actions.Add(new SetupAction(layout.MemberFolder(member), SetupOutcome.Revoked, $"{member} is not in --members"));
        }
    }

    private PairIssuer NewIssuer(ClusterPlan plan, (X509Certificate2 Certificate, PrivateKey Key) ca) =>
        new(ca.Certificate, ca.Key, plan.CertificateLife, plan.RenewBefore, plan.Key, clock, log)
        {
            CrossSigned = new ClusterLayout(plan.Directory).ReadCrossCertificates(),
        };

    private (X509Certificate2 Certificate, PrivateKey Key) EnsureAuthority(ClusterPlan plan, PairPath path, List<SetupAction> actions)
    {
        bool hasCertificate = File.Exists(path.Certificate);
        bool hasKey = File.Exists(path.Key);
        if (hasCertificate && !hasKey)
            throw new PkiException(
                $"open {path.Key}: no such file or directory",
                "the authority's certificate is there but not its key: put the key back, or remove the certificate to begin with a new authority");
        if (hasCertificate)
        {
            (X509Certificate2 certificate, PrivateKey key) = Authorities.Read(path);
            actions.Add(new SetupAction(path.Certificate, SetupOutcome.Kept, Authorities.DescribeLife(certificate, plan.RenewBefore, clock, plan.Directory)));
            return (certificate, key);
        }
        // A key without a certificate is what an interrupted first run leaves: it is used.
        IssuedPair pair = hasKey ? Authorities.CertifyKey(path, plan.AuthorityLife, clock) : Authorities.Create(path, plan.Key, plan.AuthorityLife, clock, log);
        pair.Dispose();
        actions.Add(new SetupAction(path.Certificate, SetupOutcome.Created));
        return Authorities.Read(path);
    }

    private static void EnsureMember(
        ClusterPlan plan, ClusterLayout layout, ClusterMember member, PairIssuer issuer, PairIssuer? peerIssuer, List<SetupAction> actions)
    {
        PairPath server = layout.Server(member.Name), peer = layout.Peer(member.Name);
        actions.Add(issuer.Ensure(server, EtcdRole.Server, member.Name, member.ServerHosts, WhyNewKey(server)));
        actions.Add((peerIssuer ?? issuer).Ensure(peer, EtcdRole.Peer, member.Name, member.PeerHosts, WhyNewKey(peer)));
        string folder = layout.MemberFolder(member.Name);
        var files = new MemberFiles(plan, member, folder, hasPeerAuthority: peerIssuer is not null);
        actions.Add(EnsureText(Path.Combine(folder, "etcd.conf"), files.Environment(), plan.IsForced));
        actions.Add(EnsureText(Path.Combine(folder, "etcd.yaml"), files.Yaml(), plan.IsForced));
        if (plan.InstallDirectory is not null)
            actions.Add(EnsureText(Path.Combine(folder, MachineScript.FileName), files.Script(), isForced: true));

        string? WhyNewKey(PairPath pair) =>
            plan.IsForced ? Forced : new IssueRecords(layout).HasRevokedKey(pair) ? "with a new key: the old one is revoked" : null;
    }

    internal static SetupAction EnsureText(string path, string text, bool isForced)
    {
        bool exists = File.Exists(path);
        if (exists && InputFile.ReadText(path) == text)
            return new SetupAction(path, SetupOutcome.Kept);
        if (exists && !isForced)
            return new SetupAction(path, SetupOutcome.Kept, "it was edited, or the plan has changed; --force replaces it");
        AtomicFile.Write(path, Encoding.UTF8.GetBytes(text), AtomicFile.PublicMode);
        return new SetupAction(path, exists ? SetupOutcome.Replaced : SetupOutcome.Created);
    }
}
