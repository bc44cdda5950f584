using System.Security.Cryptography.X509Certificates;
using Etcd.Foundation.Remedies;

namespace Etcd.Tls;

/// <summary>Which rule ended a handshake.</summary>
public enum TlsRule
{
    NoCertificate,
    UnknownAuthority,
    Expired,
    NotYetValid,
    Usage,
    NotAllowed,
    Revoked,
    HostName,
    RemoteAddress,
    Certificate,
    ProtocolVersion,
    CipherSuite,
    ApplicationProtocol,
    NotTls,
    RemoteAlert,
    TimedOut,
    Disconnected,
    Broken,
}

/// <summary>Why a handshake was refused, for the log.</summary>
/// <param name="Rule">The rule that failed.</param>
/// <param name="Message">etcd's text.</param>
/// <param name="Flag">The flag that decides it; empty if none does.</param>
/// <param name="Fix">What to do about it.</param>
/// <param name="Certificate">The other side's certificate, if it showed one.</param>
public sealed record TlsRefusal(TlsRule Rule, string Message, string Flag, string Fix, X509Certificate2? Certificate = null)
    : Problem(Message, Fix);
