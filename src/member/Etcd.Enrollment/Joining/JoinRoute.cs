using Etcd.Audit.Records;

namespace Etcd.Enrollment.Joining;

/// <summary>What a caller must prove on a join connection (docs/secure/security.md#the-peer-port).</summary>
[Flags]
internal enum JoinRights
{
    /// <summary>A token that this cluster has signed, for the caller's name.</summary>
    Token = 1,

    /// <summary>The certificate of the member that is to be replaced. It passes every check of the peer listeners.</summary>
    OwnCertificate = 2,
}

/// <summary>A kind of request on a join connection. The HTTP routes of the peer port are in Etcd.Peer.</summary>
internal sealed record JoinRoute(string Name, JoinRights Rights, Verb Verb)
{
    public static JoinRoute Join { get; } = new("join", JoinRights.Token, Verbs.MemberJoin);

    public static JoinRoute Cancel { get; } = new("cancel", JoinRights.Token, Verbs.MemberRemove);

    public static JoinRoute RejoinToken { get; } = new("rejoin token", JoinRights.OwnCertificate, Verbs.MemberInvite);

    public static JoinRoute Rejoin { get; } = new("rejoin", JoinRights.Token | JoinRights.OwnCertificate, Verbs.MemberJoin);

    public static IReadOnlyList<JoinRoute> All { get; } = [Join, Cancel, RejoinToken, Rejoin];

    /// <param name="invitation">What the request's token says; null if it has none.</param>
    public static JoinRoute Of(Invitation? invitation, bool cancels) =>
        invitation is null ? RejoinToken : invitation.IsRejoin ? Rejoin : cancels ? Cancel : Join;
}
