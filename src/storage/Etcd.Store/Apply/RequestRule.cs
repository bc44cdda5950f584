using Etcd.Protocol.Errors;
using Etcd.Store.Auth;
using Etcd.Store.Sharing;
using Google.Protobuf;

namespace Etcd.Store.Apply;

/// <summary>Why the caller may not make an encoded request; null if it may. Asked only while authentication is on.</summary>
internal delegate EtcdError? RequestRight(AuthView auth, Identity identity, ReadOnlySpan<byte> request);

/// <summary>Bytes that an encoded request takes from the quota.</summary>
internal delegate long QuotaCost(ReadOnlySpan<byte> request);

/// <summary>Does a request that has passed all checks. It reads all of the request before it changes anything.</summary>
internal delegate AppliedEntry RequestWork(in LoggedRequest request);

/// <summary>What a request does while the CORRUPT alarm is active.</summary>
internal enum WhenCorrupt
{
    Rejected,
    Applied,
}

/// <summary>One row of the <see cref="RequestTable"/>. No column has a default.</summary>
/// <param name="Cost">Null for what never needs space. The NOSPACE alarm rejects a request that costs something.</param>
internal sealed record RequestRule(RequestKind Kind, RequestRight Right, WhenCorrupt WhenCorrupt, QuotaCost? Cost, RequestWork Apply)
{
    /// <summary>Only members propose it, and it also changes the v2 store, so it is applied again in a replay.</summary>
    public bool IsAboutCluster { get; init; }
}

/// <summary>A v3 request as its entry has it.</summary>
/// <param name="Index">Of the entry.</param>
/// <param name="Identity">Nobody while authentication is off.</param>
internal readonly record struct LoggedRequest(ulong Id, ulong Index, ReadOnlyMemory<byte> Body, Identity Identity, ApplyContext Context)
{
    /// <summary>For whom the keys and leases that it adds count; null if for nobody.</summary>
    public Author? Author { get; init; }

    /// <exception cref="InvalidProtocolBufferException">Malformed.</exception>
    public T Read<T>(MessageParser<T> parser)
        where T : IMessage<T> => parser.ParseFrom(Body.Span);

    public AppliedEntry Respond(in ApplyResult result) => new(Id, result);
}
