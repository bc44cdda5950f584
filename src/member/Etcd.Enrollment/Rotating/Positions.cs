using System.Security.Cryptography;
using System.Text;
using Etcd.Enrollment.Authority;
using Etcd.Protocol.Certificates;
using Google.Protobuf;

namespace Etcd.Enrollment.Rotating;

/// <summary>Orders the states of the CAs. A member only ever moves forward, so all end at the same one.</summary>
internal static class Positions
{
    public static AuthorityPosition Of(ClusterAuthority authority) => new()
    {
        Generation = authority.Current.Generation,
        Step = (int)authority.Step,
        Pin = ByteString.CopyFrom(
            authority.Trusted[^1] is { HasNewerPeerCa: true } set ? set.Peer.Pin : PinOf(authority.Trusted[^1].Client)),
        AwaitsCompany = authority.AwaitsCompany,
        EarlierCas = authority.Bridge.Count,
    };

    /// <summary>Of two rotations that began at once, the pins choose one. Neither has signed anything by then. Within a step, a
    /// bridge is only ever removed.</summary>
    public static bool IsAfter(this AuthorityPosition one, AuthorityPosition other) =>
        one.Generation != other.Generation ? one.Generation > other.Generation
        : one.Step != other.Step ? one.Step > other.Step
        : one.EarlierCas != other.EarlierCas ? one.EarlierCas < other.EarlierCas
        : one.AwaitsCompany != other.AwaitsCompany ? other.AwaitsCompany
        : one.Pin.Span.SequenceCompareTo(other.Pin.Span) > 0;

    /// <summary>Two members may each get another certificate for the same request.</summary>
    private static byte[] PinOf(Ca ca) => ca.Company is null ? ca.Pin : SHA256.HashData(Encoding.ASCII.GetBytes(ca.CertificatePem));
}
