using System.Buffers;
using System.IO.Pipelines;
using System.Text;
using System.Text.Json;
using System.Text.Unicode;
using Etcd.Foundation.GoText;
using Etcd.Grpc;
using Etcd.Grpc.Server;
using Etcd.Http.Http2.Streams;
using Etcd.Protocol.Errors;
using Microsoft.AspNetCore.Http;

namespace Etcd.Api.Gateway;

/// <summary>Cuts a request body into its JSON objects: a stream's client sends several, one after the other.</summary>
/// <param name="bodyBytes">Null for a stream, and if the client has not said how much it sends.</param>
internal sealed class JsonObjectReader(ServerCall call, ICallGate gate, HttpRequest request, long? bodyBytes, int maxBytes)
{
    /// <summary>Reading JSON takes this many times its size.</summary>
    private const int Copies = 8;

    private static readonly JsonReaderOptions s_options = new() { AllowMultipleValues = true, MaxDepth = GatewayJson.MaxDepth };

    /// <summary>Waits for the next object, and reserves memory for it.</summary>
    /// <returns>Its text in valid UTF-8, or null at the end of the body.</returns>
    /// <exception cref="JsonException">The bytes are not JSON; the message is Go's.</exception>
    /// <exception cref="RpcException">The object is too large.</exception>
    public async ValueTask<byte[]?> ReadAsync(CancellationToken cancellationToken)
    {
        if ((bodyBytes ?? 0) <= CallMemory.SmallBodyBytes && await ReadObjectAsync(hasTurn: false, cancellationToken) is (var text, IsLonger: false))
            return text;
        await gate.AdmitLargeAsync(call);
        long bytes = Math.Min(bodyBytes ?? maxBytes, maxBytes);
        return (await call.Memory.ReceiveAsync(bytes, Copies, Http2Stream.Of(request), token => ReadObjectAsync(hasTurn: true, token))).Text;
    }

    /// <param name="hasTurn">Without the turn of a large object, it reads only a small one.</param>
    private async ValueTask<(byte[]? Text, bool IsLonger)> ReadObjectAsync(bool hasTurn, CancellationToken cancellationToken)
    {
        PipeReader input = request.BodyReader;
        var state = new JsonReaderState(s_options);
        long scannedBytes = 0, seenBytes = 0;
        while (true)
        {
            ReadResult read = await input.ReadAsync(cancellationToken);
            if (!hasTurn && read.Buffer.Length > CallMemory.SmallBodyBytes && !EndsWithin(read.Buffer.Slice(0, CallMemory.SmallBodyBytes)))
            {
                input.AdvanceTo(read.Buffer.Start, read.Buffer.GetPosition(seenBytes));
                return (null, true);
            }
            // A scan begins again with an unfinished value, so a long one waits until the object can have ended.
            bool mustScan = seenBytes - scannedBytes <= CallMemory.SmallBodyBytes || read.IsCompleted
                || read.Buffer.Slice(seenBytes).PositionOf((byte)'}') is not null;
            seenBytes = read.Buffer.Length;
            SequencePosition consumed = read.Buffer.End; // Also after a failure the pipe must be told how much was read.
            try
            {
                if (mustScan && ScanOrExplain(read, ref state, ref scannedBytes))
                {
                    consumed = read.Buffer.GetPosition(scannedBytes);
                    if (!hasTurn && scannedBytes > CallMemory.TinyBytes)
                        await call.Memory.ReserveAsync(Copies * scannedBytes);
                    byte[] text = read.Buffer.Slice(0, scannedBytes).ToArray();
                    return (Utf8.IsValid(text) ? text : Encoding.UTF8.GetBytes(Encoding.UTF8.GetString(text)), false);
                }
                if (read.IsCompleted)
                    return default;
                if (read.Buffer.Length > maxBytes)
                    throw new RpcException(new GrpcStatus(StatusCode.ResourceExhausted, $"grpc: received message larger than max ({read.Buffer.Length} vs. {maxBytes})"));
                consumed = read.Buffer.Start;
            }
            finally
            {
                input.AdvanceTo(consumed, consumed.Equals(read.Buffer.Start) ? read.Buffer.End : consumed);
            }
        }
    }

    /// <summary>Many small objects that arrive together are not a large one.</summary>
    private static bool EndsWithin(in ReadOnlySequence<byte> beginning)
    {
        var reader = new Utf8JsonReader(beginning, isFinalBlock: false, new JsonReaderState(s_options));
        try
        {
            return reader.Read() && reader.TrySkip();
        }
        catch (JsonException)
        {
            return true; // With a mistake, which the scan explains.
        }
    }

    private static bool ScanOrExplain(in ReadResult read, ref JsonReaderState state, ref long scannedBytes)
    {
        try
        {
            return Scan(read, ref state, ref scannedBytes);
        }
        catch (JsonException problem) when (GoJsonSyntax.FindError(read.Buffer.ToArray(), maxDepth: GatewayJson.MaxDepth) is { } error)
        {
            throw new JsonException(error, problem);
        }
    }

    /// <summary>Continues where the last scan ended, so that a large object that comes in small pieces is read once.</summary>
    private static bool Scan(in ReadResult read, ref JsonReaderState state, ref long scannedBytes)
    {
        var reader = new Utf8JsonReader(read.Buffer.Slice(scannedBytes), read.IsCompleted, state);
        bool isWhole = false;
        while (!isWhole && reader.Read())
            isWhole = reader.CurrentDepth == 0 && reader.TokenType is not (JsonTokenType.StartObject or JsonTokenType.StartArray);
        scannedBytes += reader.BytesConsumed;
        state = reader.CurrentState;
        return isWhole;
    }
}
