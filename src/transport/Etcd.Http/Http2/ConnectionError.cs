namespace Etcd.Http.Http2;

/// <summary>The client broke a rule of the protocol for which the connection ends with GOAWAY (RFC 9113 §5.4.1).</summary>
internal sealed class ConnectionError(ErrorCode code, string problem) : Exception(problem)
{
    public ErrorCode Code => code;
}
