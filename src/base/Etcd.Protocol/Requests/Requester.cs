namespace Etcd.Protocol.Requests;

/// <summary>Who makes a request, and from where. What does not apply is null.</summary>
public readonly record struct Requester
{
    /// <summary>The authenticated user.</summary>
    public string? User { get; init; }

    /// <summary>What proved it: <c>token</c>, <c>password</c>, <c>certificate</c>, <c>v2-password</c> or <c>v2-certificate</c>.</summary>
    public string? Proof { get; init; }

    /// <summary>Address and port of the connection; null on a unix socket.</summary>
    public string? Address { get; init; }

    /// <summary>Common name of the client's certificate, whether it names a user or not.</summary>
    public string? CertificateName { get; init; }

    /// <summary>Its serial number, in hex.</summary>
    public string? CertificateSerial { get; init; }

    /// <summary><c>grpc</c>, <c>gateway</c> or <c>http</c>.</summary>
    public string? Via { get; init; }
}
