using Etcd.Protocol.Errors;
using Google.Protobuf;

namespace ApiResponses;

/// <summary>The status of a call, and its messages.</summary>
internal sealed record Response(StatusCode Code, string Error, IReadOnlyList<IMessage> Messages)
{
    public bool IsOk => Code == StatusCode.Ok;

    /// <summary>An election or a slow machine has left it open whether the request was applied.</summary>
    public bool IsUncertain => Code is StatusCode.Unavailable or StatusCode.DeadlineExceeded
        || Error.Contains("proposal dropped", StringComparison.Ordinal) || Error.Contains("deadline exceeded", StringComparison.Ordinal);

    public bool Is(params EtcdError[] errors) => errors.Any(error => error.Message == Error);

    public T Single<T>() => IsOk ? (T)Messages.Single() : throw new InvalidOperationException($"expected a {typeof(T).Name}: {this}");

    public override string ToString() => IsOk ? string.Join(' ', Messages) : $"{Code}: {Error}";
}
