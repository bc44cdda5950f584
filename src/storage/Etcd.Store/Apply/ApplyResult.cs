using System.Buffers;
using Etcd.Protocol.Errors;
using Etcd.Store.Mvcc;
using Etcd.Store.V2;

namespace Etcd.Store.Apply;

/// <summary>What one applied request answers to the client that waits for it on this member.</summary>
/// <param name="Error">Why it was refused; null if it was done. Every member reaches the same value.</param>
/// <param name="Revision">For the response header: the revision after the request (or the current one).</param>
/// <param name="Body">The response message's encoded fields <b>without</b> field 1 (the header), which only the member
/// that received the call can fill in. Empty for the common Put, and if there is a <see cref="Large"/>.</param>
public readonly record struct ApplyResult(EtcdError? Error, long Revision, ReadOnlyMemory<byte> Body)
{
    /// <summary>What a v2 request answers; <see cref="Error"/> then only says that it got no answer.</summary>
    public V2Result V2 { get; init; }

    /// <summary>What is to be sent instead of <see cref="Body"/> where that would be large; whoever gets this result disposes it.</summary>
    public StoredReply? Large { get; init; }

    /// <summary>Of a transaction: whether it succeeded, and then each nested one, in the order in which they ran.</summary>
    public IReadOnlyList<bool>? Branches { get; init; }

    /// <summary>The whole body, also if it is large. Called once.</summary>
    public ReadOnlyMemory<byte> TakeBody()
    {
        if (Large is null)
            return Body;
        using StoredReply reply = Large;
        var body = new ArrayBufferWriter<byte>();
        while (reply.WriteNext(body, int.MaxValue))
        {
        }
        return body.WrittenMemory;
    }

    public static ApplyResult Refused(EtcdError error) => new(error, 0, default);

    public static ApplyResult Done(long revision, ReadOnlyMemory<byte> body = default) => new(null, revision, body);
}
