using System.Buffers;
using System.Text.Json;
using Etcd.Cli;
using Etcd.Cli.Text;
using Etcd.Foundation.GoText;
using Google.Protobuf;

namespace Etcdctl.Output;

/// <summary>Writes the server's responses as JSON, as Go's etcdctl prints it: bytes as base64, no spaces. It holds only a few items of a
/// list in memory.</summary>
/// <remarks>Members with a zero value are left out, like Go's <c>omitempty</c>, unless the method says otherwise.</remarks>
internal sealed class ResponseJson
{
    private const int HeldBytes = 64 << 10;

    private readonly ByteWriter _output;
    private readonly ArrayBufferWriter<byte> _held = new();
    private readonly Utf8JsonWriter _json;
    private bool _isListGrowing;

    public ResponseJson(ByteWriter output)
    {
        _output = output;
        _json = new Utf8JsonWriter(_held, new JsonWriterOptions { MaxDepth = int.MaxValue, SkipValidation = true });
    }

    /// <summary>Ends one document. The next may follow.</summary>
    public void EndLine()
    {
        WriteHeld();
        _output.Write("\n"u8);
        _json.Reset();
    }

    public void BeginObject() => _json.WriteStartObject();

    public void EndObject() => _json.WriteEndObject();

    public void BeginArray() => _json.WriteStartArray();

    public void EndArray() => _json.WriteEndArray();

    /// <summary>The name of a member; its value follows.</summary>
    public ResponseJson Name(string name)
    {
        _json.WritePropertyName(name);
        return this;
    }

    public void Number(string name, long value)
    {
        if (value != 0)
            Always(name, value);
    }

    public void Number(string name, ulong value)
    {
        if (value != 0)
            _json.WriteNumber(name, value);
    }

    public void Bool(string name, bool value)
    {
        if (value)
            Always(name, value);
    }

    public void Text(string name, string value)
    {
        if (value.Length > 0)
            Always(name, value);
    }

    public void Bytes(string name, ByteString value)
    {
        if (!value.IsEmpty)
            Name(name).Base64(value);
    }

    public void Texts(string name, IReadOnlyCollection<string> values)
    {
        if (values.Count == 0)
            return;
        Name(name).BeginArray();
        foreach (string value in values)
            String(value);
        EndArray();
    }

    public void Always(string name, long value) => _json.WriteNumber(name, value);

    public void Always(string name, bool value) => _json.WriteBoolean(name, value);

    public void Always(string name, string value) => Name(name).String(value);

    public void Null(string name) => _json.WriteNull(name);

    // Compat: the framework escapes other characters than Go does.
    public void String(string value) =>
        _json.WriteRawValue(GoString.Encode(GoJson.Quote(value, hasShortEscapes: true)), skipInputValidation: true);

    public void Base64(ByteString value) => _json.WriteBase64StringValue(value.Span);

    /// <summary>A member that is an object, or nothing if there is no message.</summary>
    public void Object<T>(string name, T? message, Action<T> write)
        where T : class
    {
        if (message is null)
            return;
        Name(name).BeginObject();
        write(message);
        EndObject();
    }

    /// <summary>A member that is a list of objects, or nothing if it is empty.</summary>
    public void Objects<T>(string name, IReadOnlyCollection<T> messages, Action<T> write)
    {
        if (messages.Count > 0)
            AlwaysObjects(name, messages, write);
    }

    public void AlwaysObjects<T>(string name, IReadOnlyCollection<T> messages, Action<T> write) =>
        Name(name).Array(messages, write);

    /// <summary>The same as <see cref="Objects"/> for a list that comes in parts. <see cref="EndGrowingList"/> follows the last.</summary>
    public void GrowList<T>(string name, IReadOnlyCollection<T> messages, Action<T> write)
    {
        if (messages.Count > 0 && !_isListGrowing)
            Name(name).BeginArray();
        _isListGrowing |= messages.Count > 0;
        Items(messages, write);
    }

    public void EndGrowingList()
    {
        if (_isListGrowing)
            EndArray();
        _isListGrowing = false;
    }

    public void Array<T>(IEnumerable<T> messages, Action<T> write)
    {
        BeginArray();
        Items(messages, write);
        EndArray();
    }

    private void Items<T>(IEnumerable<T> messages, Action<T> write)
    {
        foreach (T message in messages)
        {
            BeginObject();
            write(message);
            EndObject();
            if (_held.WrittenCount + _json.BytesPending >= HeldBytes)
                WriteHeld();
        }
    }

    private void WriteHeld()
    {
        _json.Flush();
        _output.Write(_held.WrittenSpan);
        _held.ResetWrittenCount();
    }
}
