using System.Net;
using System.Security.Cryptography.X509Certificates;
using Etcd.Cryptography.Certificates;
using Etcd.Http.Blocks;

namespace Etcd.Http;

/// <summary>The client at the other end of a connection. Thread-safe.</summary>
public sealed class ClientConnection
{
    private string? _commonName;

    /// <summary>The client's address; null for a unix socket or a call from inside the process.</summary>
    public EndPoint? RemoteEndPoint { get; init; }

    /// <summary>True for TLS.</summary>
    public bool IsSecure { get; init; }

    /// <summary>The certificate the client proved to own; null without TLS or without a certificate.</summary>
    public X509Certificate2? ClientCertificate { get; init; }

    /// <summary>Common name in the subject of <see cref="ClientCertificate"/>; empty without one.</summary>
    public string CommonName => _commonName ??= ClientCertificate is { } certificate ? DistinguishedNames.CommonNameOf(certificate.SubjectName.RawData) : "";

    /// <summary>Whether that common name is the user of the client's calls; else the certificate only permits the connection.</summary>
    public bool CertificateNamesUser { get; init; }

    /// <summary>Null for a call from inside the process, as <see cref="Limit"/>.</summary>
    internal ConnectionMemory? Memory { get; init; }

    internal ConnectionLimit? Limit { get; init; }

    /// <summary>Before a long answer is written as a whole: waits while the buffers of all connections are full.</summary>
    public ValueTask WaitForBuffersAsync() => Memory?.WaitForRoomAsync() ?? default;

    /// <summary>Counts the connection as several until <see cref="EndWeighing"/>, because what it begins takes more memory.</summary>
    /// <returns>False if there is none.</returns>
    public bool TryWeigh(int moreConnections) => Limit is not { Claim: not null } || Limit.TryBeginRequest(moreConnections);

    public void EndWeighing(int moreConnections)
    {
        if (Limit is { Claim: not null })
            Limit.EndRequest(moreConnections);
    }
}
