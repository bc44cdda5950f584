using System.Net;
using System.Security.Cryptography.X509Certificates;
using Etcd.Certificates.Names;
using Etcd.Foundation;
using Etcd.Foundation.Memory;
using Etcd.Http.Blocks;

namespace Etcd.Http;

/// <summary>The client at the other end of a connection. Thread-safe.</summary>
public sealed class ClientConnection
{
    /// <summary>Memory of a connection that is in use, what TLS adds to it, and of a plain HTTP request on an HTTP/2 connection.</summary>
    public const int Bytes = 24 << 10, TlsBytes = 16 << 10, RequestBytes = 16 << 10;

    private const int FewCalls = 32;

    private static readonly MemoryAccountant s_unlimited = new();

    private string? _commonName;
    private int _calls, _renewals;

    /// <summary>The client's address; null for a unix socket or a call from inside the process.</summary>
    public EndPoint? RemoteEndPoint { get; init; }

    /// <summary>The same as text, made once. An IPv4 client of an IPv6 socket has its IPv4 address.</summary>
    public string? Address => field ??= RemoteEndPoint is IPEndPoint { Address.IsIPv4MappedToIPv6: true } mapped
        ? new IPEndPoint(mapped.Address.MapToIPv4(), mapped.Port).ToString()
        : (RemoteEndPoint as IPEndPoint)?.ToString();

    /// <summary>True for TLS.</summary>
    public bool IsSecure { get; init; }

    /// <summary>The certificate the client proved to own; null without TLS or without a certificate.</summary>
    public X509Certificate2? ClientCertificate { get; init; }

    /// <summary>Common name in the subject of <see cref="ClientCertificate"/>; empty without one.</summary>
    public string CommonName => _commonName ??= ClientCertificate is { } certificate ? CertificateNames.Of(certificate).CommonName : "";

    /// <summary>Its serial number in hex, as <c>openssl x509 -serial</c> prints it; null without one.</summary>
    public string? CertificateSerial => ClientCertificate is null ? null
        : field ??= ClientCertificate.SerialNumber is ['0', '0', _, ..] padded ? padded[2..] : ClientCertificate.SerialNumber;

    /// <summary>Whether that common name is the user of the client's calls; else the certificate only permits the connection.</summary>
    public bool CertificateNamesUser { get; init; }

    /// <inheritdoc cref="HttpRole.NeedsAuthentication"/>
    public bool NeedsAuthentication { get; init; }

    /// <summary>Owns the memory of the connection and of its calls.</summary>
    public MemoryAccountant Accountant { get; init; } = s_unlimited;

    /// <summary>Takes every charge of the connection's calls to the accountant's sessions.</summary>
    public ConnectionSessions Sessions { get => field ??= new ConnectionSessions(Accountant); init; }

    /// <summary>Null for a call from inside the process.</summary>
    internal ConnectionMemory? Memory { get; init; }

    public static int BytesOf(bool isSecure) => Bytes + (isSecure ? TlsBytes : 0);

    /// <summary>Before a long response is written as a whole: waits while connections are being evicted.</summary>
    public ValueTask WaitForRoomAsync() => Memory?.WaitForRoomAsync() ?? default;

    /// <summary>Counts buffers that a handler keeps for the client.</summary>
    /// <param name="bytes">Negative for memory that is given back.</param>
    public void AddBacklog(long bytes) => Memory?.Add(bytes);

    /// <summary>Counts a short call among the sessions until <see cref="EndCall"/>. A connection may always make one at a time.</summary>
    /// <returns>False if there is no memory for it.</returns>
    public bool TryBeginCall(long bytes)
    {
        int calls = Interlocked.Increment(ref _calls);
        if (calls == 1)
        {
            Sessions.Charge(bytes);
        }
        else if (!Sessions.TryCharge(calls <= FewCalls ? SessionKind.Call : SessionKind.Bulk, bytes))
        {
            Interlocked.Decrement(ref _calls);
            return false;
        }
        return true;
    }

    /// <summary>Counts a stream that renews leases until <see cref="EndRenewals"/>. A connection may always have one, because its client
    /// would lose its locks otherwise.</summary>
    /// <returns>False if there is no memory for it.</returns>
    public bool TryBeginRenewals(long bytes)
    {
        if (Interlocked.Increment(ref _renewals) == 1)
        {
            Sessions.Charge(bytes);
        }
        else if (!Sessions.TryCharge(SessionKind.Bulk, bytes))
        {
            Interlocked.Decrement(ref _renewals);
            return false;
        }
        return true;
    }

    public void EndRenewals(long bytes)
    {
        Interlocked.Decrement(ref _renewals);
        Sessions.Charge(-bytes);
    }

    public void EndCall(long bytes)
    {
        Invariant.Holds(Interlocked.Decrement(ref _calls) >= 0, "a call ends once");
        Sessions.Charge(-bytes);
    }
}
