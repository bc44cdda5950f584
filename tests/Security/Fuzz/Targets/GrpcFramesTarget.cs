using System.IO.Pipelines;
using Etcd.Grpc;

namespace Fuzz.Targets;

/// <summary>A stream of messages, plain and compressed, that arrives in small pieces.</summary>
internal sealed class GrpcFramesTarget : FuzzTarget
{
    private const int MaxMessageBytes = 1024 * 1024, PieceBytes = 13;

    private readonly MessageReader _reader = new();

    public override IReadOnlyList<byte[]> Samples { get; } =
    [
        [0, 0, 0, 0, 3, 1, 2, 3, 0, 0, 0, 0, 0],
        [1, .. Length(Gzip.Compress(new byte[5000])), .. Gzip.Compress(new byte[5000]), 0, 0, 0, 0, 1, 9],
    ];

    public override bool Accepts(byte[] input)
    {
        PipeReader pipe = PipeReader.Create(new MemoryStream(input), new StreamPipeReaderOptions(bufferSize: PieceBytes, minimumReadSize: 1));
        _reader.Reset(pipe, MaxMessageBytes, Gzip.Name);
        try
        {
            while (_reader.ReadAsync(CancellationToken.None).AsTask().GetAwaiter().GetResult())
            {
                if (_reader.Current.Length > MaxMessageBytes)
                    throw new InvalidOperationException("a message is larger than allowed");
            }
            return true;
        }
        catch (RpcException)
        {
            return false;
        }
        finally
        {
            _reader.Release();
            pipe.Complete();
        }
    }

    private static byte[] Length(byte[] message) => [0, 0, (byte)(message.Length >> 8), (byte)message.Length];
}
