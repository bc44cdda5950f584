using Etcd.Grpc.Server;

namespace Etcd.Api.Pipeline;

/// <summary>Memory for one call, besides that of its request.</summary>
public readonly record struct Need(long Bytes, NeedKind Kind = NeedKind.Keys)
{
    internal bool IsNothing => Bytes <= CallMemory.TinyBytes && Kind == NeedKind.Keys;
}

/// <summary>What the memory of a <see cref="Need"/> is for.</summary>
public enum NeedKind
{
    /// <summary>The keys of a response that is sent from the database.</summary>
    Keys,

    /// <summary>The same, of so many that finding them takes a while.</summary>
    Scan,

    /// <summary>A response that is in memory as a whole until its client has it.</summary>
    Whole,

    /// <summary>A call that waits for another client, perhaps for hours.</summary>
    Parked,
}

/// <summary>The usual costs of routes. Those of key-value requests are in <c>KeyCosts</c>.</summary>
public static class Costs
{
    /// <summary>Its response has a few kilobytes at most, or is sent in parts as its client reads them.</summary>
    public static Cost Small { get; } = static _ => default;

    /// <summary>Its size shows only when its body is read or an event arrives. The handler then calls
    /// <see cref="CallMemory.ReserveAsync"/>.</summary>
    public static Cost ReservedByHandler => Small;

    /// <summary>A name is in the message, the parsed request, both ends of its range, a key and a watch.</summary>
    public static Cost Parked { get; } = static call => new Need(6L * call.Message.Length, NeedKind.Parked);

    /// <param name="responseBytes">At present.</param>
    public static Cost Whole(Func<Call, long> responseBytes) => call => new Need(responseBytes(call), NeedKind.Whole);
}
