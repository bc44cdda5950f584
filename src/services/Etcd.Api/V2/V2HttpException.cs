namespace Etcd.Api.V2;

/// <summary>A refusal of the v2 API outside of <c>/v2/keys</c>: a status, and <c>{"message":…}</c>.</summary>
internal sealed class V2HttpException(int status, string message) : Exception(message)
{
    public int Status { get; } = status;
}
