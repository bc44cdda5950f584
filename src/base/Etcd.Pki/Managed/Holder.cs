using System.Globalization;
using System.Security.Cryptography.X509Certificates;
using Etcd.Certificates.Names;
using static Etcd.Pki.Cluster.ClusterCertificates;

namespace Etcd.Pki.Managed;

/// <summary>Whom a certificate of a managed cluster belongs to, and whose removal ends it (docs/formats/certificates.md).</summary>
/// <param name="Name">The common name: a member's name, or a user's.</param>
/// <param name="MemberId">The member on whose disk the key is; 0 for none.</param>
/// <param name="Generation">Tells a client from an earlier one of the same name; empty for others.</param>
internal sealed record Holder(string Name, ulong MemberId, string Generation)
{
    /// <summary>A client whose certificate has no common name, and so stands for no user. Its unit is the name of its role.</summary>
    public bool IsProxy { get; init; }

    /// <summary>Of <c>etcdctl client add</c>, or root on a member.</summary>
    public bool IsClient => Generation.Length > 0 || (Name == "root" && MemberId != 0);

    public static Holder Member(string name, ulong id) => new(name, id, "");

    /// <summary>The user root, for whoever works on that member's machine.</summary>
    public static Holder Operator(ulong memberId) => new("root", memberId, "");

    public static Holder Client(string name, string generation) => new(name, 0, generation);

    /// <summary>A certificate that was issued in another way has only a name.</summary>
    public static Holder Of(X509Certificate2 certificate)
    {
        var subject = SubjectName.FromDer(CertificateNames.Of(certificate).Subject);
        string unit = subject.OrganizationalUnit is [var only] ? only : "";
        if (subject.CommonName.Length == 0 && ClientRole.Parse(unit) is { } role)
            return Client(role.Client, role.Generation) with { IsProxy = true };
        if (unit.StartsWith(ClientUnit, StringComparison.Ordinal))
            return Client(subject.CommonName, unit[ClientUnit.Length..]);
        return unit.StartsWith(MemberUnit, StringComparison.Ordinal)
            && ulong.TryParse(unit.AsSpan(MemberUnit.Length), NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out ulong id)
            ? Member(subject.CommonName, id)
            : Member(subject.CommonName, 0);
    }

    public SubjectName ToSubject() => new()
    {
        CommonName = IsProxy ? "" : Name,
        Organization = ["etcd"],
        OrganizationalUnit = IsProxy ? [new ClientRole(Name, Generation).Name]
            : Generation.Length > 0 ? [ClientUnit + Generation]
            : MemberId != 0 ? [MemberUnit + MemberId.ToString("x", CultureInfo.InvariantCulture)]
            : [],
    };
}
