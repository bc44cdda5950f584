using Etcd.Protocol.Joining;
using Etcd.Server.Boot;
using Outcome = Etcd.Protocol.Joining.JoinResponse.Types.Outcome;

namespace Etcd.Enrollment.Joining;

/// <summary>Why a member is not invited, set up or admitted, and what to do. The texts never contain a token.</summary>
public sealed class JoinException(string message, string fix, Outcome outcome = Outcome.Rejected) : BootException(message, fix)
{
    public Outcome Outcome => outcome;

    /// <summary>The same request may succeed later.</summary>
    public bool IsTemporary => outcome is Outcome.Wait or Outcome.Unavailable;

    internal JoinResponse ToResponse() => new() { Outcome = outcome, Error = Message, Fix = Fix };
}
