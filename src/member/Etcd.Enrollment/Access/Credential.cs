using System.Runtime.CompilerServices;
using System.Security.Cryptography.X509Certificates;
using Etcd.Pki.Managed;
using Etcd.Pki.Rotating;

namespace Etcd.Enrollment.Access;

/// <summary>What decides whether a verified certificate counts.</summary>
/// <param name="Key">See <see cref="IssuedList.NameOf(PublicKey)"/>.</param>
internal sealed record Credential(Holder Holder, CaReference Issuer, string Key)
{
    // The listeners keep one object for each certificate, so a caller that returns is not parsed again.
    private static readonly ConditionalWeakTable<X509Certificate2, Credential> s_known = [];

    public static Credential Of(X509Certificate2 certificate) => s_known.GetValue(
        certificate, static shown => new Credential(Holder.Of(shown), CaReference.ToIssuerOf(shown), IssuedList.NameOf(shown.PublicKey)));
}
