using Etcd.Protocol.Errors;

namespace Etcd.Audit.Records;

/// <summary>Results are gRPC's codes on every route, so that one query finds all denials.</summary>
public static class HttpResults
{
    public static StatusCode CodeOf(int httpStatus) => httpStatus switch
    {
        < 400 => StatusCode.Ok,
        401 => StatusCode.Unauthenticated,
        403 => StatusCode.PermissionDenied,
        404 or 410 => StatusCode.NotFound,
        405 or 501 => StatusCode.Unimplemented,
        409 or 412 => StatusCode.FailedPrecondition,
        413 or 429 => StatusCode.ResourceExhausted,
        503 => StatusCode.Unavailable,
        < 500 => StatusCode.InvalidArgument,
        _ => StatusCode.Internal,
    };
}
