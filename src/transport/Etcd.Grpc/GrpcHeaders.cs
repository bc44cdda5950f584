namespace Etcd.Grpc;

/// <summary>Names and values of the headers that gRPC itself uses.</summary>
public static class GrpcHeaders
{
    public const string ContentType = "application/grpc";
    public const string Timeout = "grpc-timeout";
    public const string Encoding = "grpc-encoding";
    public const string AcceptEncoding = "grpc-accept-encoding";
    public const string Status = "grpc-status";
    public const string Message = "grpc-message";
    public const string RetryPushback = "grpc-retry-pushback-ms";

    /// <summary>Our own trailer beside a refusal: what helps, encoded like <see cref="Message"/>.</summary>
    /// <remarks>Not <c>grpc-status-details-bin</c>: in Go, a status with details is not equal to the same one without.</remarks>
    public const string Fix = "etcd-cure";

    /// <summary>Our own request header, with the value <c>true</c>: the caller means this very member, even if it is not ready.</summary>
    public const string ThisMember = "etcd-this-member";

    /// <summary>With <c>true</c>, a change of password fails for a user without one. Go's etcd reports success, and sets none.</summary>
    public const string NeedsPassword = "etcd-needs-password";

    /// <summary>With <c>true</c>, a login gives a token that the console's log-out can end.</summary>
    public const string Session = "etcd-session";

    /// <summary>Whether a content type is <c>application/grpc</c>, alone or followed by <c>+subtype</c> or <c>;parameters</c>.</summary>
    public static bool IsGrpc(string? contentType) =>
        contentType is not null
        && contentType.StartsWith(ContentType, StringComparison.OrdinalIgnoreCase)
        && (contentType.Length == ContentType.Length || contentType[ContentType.Length] is '+' or ';');
}
