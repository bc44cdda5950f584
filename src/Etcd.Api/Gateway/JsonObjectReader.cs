using System.Buffers;
using System.IO.Pipelines;
using System.Text;
using System.Text.Json;
using System.Text.Unicode;
using Etcd.Foundation;
using Etcd.Grpc;
using Etcd.Protocol.Errors;

namespace Etcd.Api.Gateway;

/// <summary>Cuts a request body into its JSON objects: a stream's client sends several, one after the other.</summary>
internal sealed class JsonObjectReader(PipeReader input, int maxBytes)
{
    private static readonly JsonReaderOptions s_options = new() { AllowMultipleValues = true };

    /// <summary>Waits for the next object.</summary>
    /// <returns>Its text in valid UTF-8, or null at the end of the body.</returns>
    /// <exception cref="JsonException">The bytes are not JSON; the message is Go's.</exception>
    /// <exception cref="RpcException">The object is too large.</exception>
    public async ValueTask<byte[]?> ReadAsync(CancellationToken cancellationToken)
    {
        var state = new JsonReaderState(s_options);
        long scannedBytes = 0;
        while (true)
        {
            ReadResult read = await input.ReadAsync(cancellationToken);
            SequencePosition consumed = read.Buffer.End; // Also after a failure the pipe must be told how much was read.
            try
            {
                if (ScanOrExplain(read, ref state, ref scannedBytes))
                {
                    consumed = read.Buffer.GetPosition(scannedBytes);
                    byte[] text = read.Buffer.Slice(0, scannedBytes).ToArray();
                    return Utf8.IsValid(text) ? text : Encoding.UTF8.GetBytes(Encoding.UTF8.GetString(text));
                }
                if (read.IsCompleted)
                    return null;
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

    private static bool ScanOrExplain(in ReadResult read, ref JsonReaderState state, ref long scannedBytes)
    {
        try
        {
            return Scan(read, ref state, ref scannedBytes);
        }
        catch (JsonException problem) when (GoJsonSyntax.FindError(read.Buffer.ToArray()) is { } error)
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
