using System.Buffers;
using Etcd.Http;
using Google.Protobuf.Reflection;

namespace Etcd.Api.Gateway;

/// <summary>A writer that takes one encoded message and finds the length of its JSON, in constant memory.</summary>
internal sealed class JsonLength : IBufferWriter<byte>, IDisposable
{
    private const int PartBytes = 2048;

    private readonly ArrayBufferWriter<byte> _encoded = new(PartBytes);
    private readonly ByteCounter _text = new();
    private readonly ResponseJson _json;

    public JsonLength(MessageDescriptor type, int messageBytes, bool isPart) => _json = new ResponseJson(_text, type, messageBytes, isPart);

    public long Bytes => _text.Count;

    public void Advance(int count)
    {
        _encoded.Advance(count);
        if (!_json.IsComplete)
            _json.Take(_encoded);
    }

    public Memory<byte> GetMemory(int sizeHint = 0) => _encoded.GetMemory(sizeHint);

    public Span<byte> GetSpan(int sizeHint = 0) => _encoded.GetSpan(sizeHint);

    public void Dispose() => _json.Dispose();
}
