using Etcd.Foundation;
using Etcd.Grpc;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Kv;
using Etcd.Protocol.Rpc;
using Google.Protobuf;

namespace Etcd.Client;

/// <summary>Joins the parts of all attempts of one Range call, so that the header and each key are passed on once.</summary>
/// <remarks>If a member fails in the middle of its response, the next attempt reads the same revision, and begins with the same keys.
/// </remarks>
/// <param name="request">The message that each attempt sends. It gets the revision of the first response.</param>
internal sealed class RangeParts(RangeRequest request)
{
    private ResponseHeader? _header;
    // The number and a checksum of the keys that were passed on, and of those that the running attempt has brought.
    private (long Count, uint Checksum) _passed, _seen;

    public long PassedKeys => _passed.Count;

    /// <summary>Returns what is new in a part.</summary>
    /// <exception cref="EtcdClientException">This attempt does not continue the earlier one.</exception>
    public RangeResponse Continue(ReadOnlySpan<byte> part)
    {
        try
        {
            return Continue(RangeResponse.Parser.ParseFrom(part), isLast: false);
        }
        catch (InvalidProtocolBufferException damage)
        {
            throw new EtcdClientException(new GrpcStatus(StatusCode.Internal, $"the response is malformed: {damage.Message}"), damage);
        }
    }

    /// <inheritdoc cref="Continue(ReadOnlySpan{byte})"/>
    public RangeResponse Continue(RangeResponse part, bool isLast)
    {
        var fresh = new RangeResponse { More = part.More, Count = part.Count };
        // Only the first part of an attempt has a header.
        if (part.Header is { } header)
        {
            _seen = default;
            if (_header is null)
                fresh.Header = _header = header;
            if (header.ClusterId != _header.ClusterId)
                throw Diverged();
            if (request.Revision <= 0)
                request.Revision = header.Revision;
        }
        foreach (KeyValue pair in part.Kvs)
        {
            _seen = (_seen.Count + 1, Crc32C.Update(_seen.Checksum, pair.Key.Span));
            if (_seen.Count > _passed.Count)
            {
                fresh.Kvs.Add(pair);
                _passed = _seen;
            }
            // Members of different versions may order keys differently if they are sorted by a field in which they are equal.
            else if (_seen.Count == _passed.Count && _seen != _passed)
            {
                throw Diverged();
            }
        }
        return isLast && _seen != _passed ? throw Diverged() : fresh;
    }

    private static EtcdClientException Diverged() => new(new GrpcStatus(
        StatusCode.Aborted, "the response broke off, and the next attempt returned other keys or another order; try again"));
}
