using System.Net;
using System.Security.Cryptography.X509Certificates;

namespace Etcd.Tls;

/// <summary>Knows of valid certificates that their holders have been removed. Thread-safe.</summary>
public interface ICallerRegistry
{
    /// <summary>Asked in the handshake, after the chain was verified.</summary>
    /// <returns>Null to accept the caller.</returns>
    string? WhyRejected(X509Certificate2 certificate);

    /// <summary>Told after the handshake, also after a resumed one.</summary>
    /// <param name="close">Ends the connection. Any thread, also after it has ended.</param>
    /// <returns>Is disposed of when the connection ends; null to close it at once.</returns>
    IDisposable? Admit(X509Certificate2 certificate, EndPoint? from, Action close);
}
