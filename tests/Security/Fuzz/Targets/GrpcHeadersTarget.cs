using System.Text;
using Etcd.Grpc;

namespace Fuzz.Targets;

/// <summary>Header values that are ours to read: time limits, status messages, binary metadata.</summary>
internal sealed class GrpcHeadersTarget : FuzzTarget
{
    public override IReadOnlyList<byte[]> Samples { get; } = ["10S"u8.ToArray(), "99999999u"u8.ToArray(), "etcdserver: 100%25 %C3%BC"u8.ToArray(), "AAECAw=="u8.ToArray()];

    public override bool Accepts(byte[] input)
    {
        string text = Encoding.Latin1.GetString(input);
        StatusMessage.Encode(Uri.UnescapeDataString(text));
        bool isBinary = MetadataEntry.TryDecodeBinary(text, out _);
        if (!GrpcTimeout.TryParse(text, out TimeSpan timeout, out string problem))
            return problem.Length > 0 ? isBinary : throw new InvalidOperationException("refused without a reason");
        return timeout >= TimeSpan.Zero ? true : throw new InvalidOperationException($"a time limit of {timeout}");
    }
}
