using Etcd.Certificates.Errors;
using Etcd.Certificates.Keys;
using Etcd.Enrollment.Authority;
using Etcd.Foundation;
using Etcd.Pki.Cluster;
using Etcd.Pki.Managed;
using Etcd.Protocol.Certificates;

namespace Etcd.Enrollment.Rotating;

/// <summary>Checks one round of <c>pki rotate --peers</c> or <c>--key-type</c> against the cluster.</summary>
/// <remarks>Methods throw <see cref="PkiException"/>.</remarks>
internal sealed class RequestedChange(CaChange change, ClusterAuthority own)
{
    private string Complete => own.AwaitsCompany ? CompanySteps.GoOn : "complete it first: etcdctl pki rotate";

    private KeySpec? Key => KeyOf(change);

    /// <summary>Null keeps the types that the CAs have.</summary>
    public static KeySpec? KeyOf(CaChange? change) => change is not { KeyType: [_, ..] text } ? null
        : KeyTypes.Parse(text) ?? throw new PkiException(KeyTypes.Malformed(text));

    /// <summary>Of two rotations that began at once, only one goes on, and the other must not report success.</summary>
    /// <param name="goal">The generation that the request leads to.</param>
    public void CheckIsSame(long goal, bool isStolen)
    {
        if (change.PeersOnly && isStolen)
            throw new PkiException("a rotation for stolen keys replaces both CAs", Complete);
        if (own.Trusted.FirstOrDefault(set => set.Generation == goal) is not { } made)
            return;
        string type = KeyTypes.NameOf(CaSet.TypeOf(made.Peer));
        if (made.HasNewerPeerCa != change.PeersOnly
            || (Key is not null && (type != change.KeyType || (!change.PeersOnly && CaSet.TypeOf(made.Client) != CaSet.TypeOf(made.Peer)))))
        {
            throw new PkiException(
                $"another rotation is under way: of {(made.HasNewerPeerCa ? "the peers' CA" : "both CAs")}, to {type}", Complete);
        }
    }

    /// <summary>Before the new CAs are made.</summary>
    /// <param name="report">Null if the member does not respond, and is waited for or skipped.</param>
    public void CheckMember(string name, AuthorityReport? report)
    {
        if (Key.IsMlDsa() && report is { MlDsaProblem.Length: > 0 })
            throw new PkiException($"member {name} cannot use ML-DSA: {report.MlDsaProblem}", "then restart it, and repeat this command");
    }

    /// <summary>A rotation cannot be taken back, and no client says whether it has ML-DSA.</summary>
    /// <param name="clients">The names of all.</param>
    public void CheckClients(string[] clients)
    {
        // A CA from before the list has certified clients that the cluster does not know.
        bool hasClients = clients.Length > 0 || own.Current.Kind != CaKind.Listed;
        if (hasClients && Key.IsMlDsa() && change is { PeersOnly: false, IsForced: false } && !CaSet.TypeOf(own.Current.Client).IsMlDsa())
        {
            throw new PkiException(
                KeyTypes.ClientWarning + (clients.Length > 0 ? $". This cluster has the clients {string.Join(", ", clients)}" : ""),
                ShellLine.Of($"to leave the clients as they are: etcdctl pki rotate --peers --key-type {change.KeyType}; "
                    + $"if all have ML-DSA, add --force"));
        }
    }
}
