using System.Net;
using System.Security.Cryptography.X509Certificates;

namespace Etcd.Tls;

/// <summary>Knows which valid certificates count. Thread-safe.</summary>
public interface ICallerRegistry
{
    /// <summary>Asked in the handshake, after the chain was verified.</summary>
    /// <returns>Null to accept the caller.</returns>
    string? WhyRejected(X509Certificate2 certificate);

    /// <summary>Whether the cluster has a client of that name.</summary>
    bool HasClient(string name);

    /// <summary>Told after the handshake, also after a resumed one.</summary>
    /// <param name="drain">Lets open requests finish, and makes the caller reconnect for others. Any thread, also after the end.</param>
    /// <param name="close">Ends the connection. Any thread, also after it has ended.</param>
    /// <returns>Is disposed of when the connection ends; null to close it at once.</returns>
    IDisposable? Admit(X509Certificate2 certificate, EndPoint? from, Action drain, Action close);
}
