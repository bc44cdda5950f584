using System.Globalization;
using Etcd.Foundation.GoText;
using Etcd.Pki.Text;
using Google.Protobuf;

namespace Etcdctl.Output;

/// <summary>JSON of the server's responses, as Go's etcdctl prints it: bytes as base64, no spaces.</summary>
/// <remarks>Members with a zero value are left out, like Go's <c>omitempty</c>, unless the method says otherwise.</remarks>
internal sealed class ResponseJson
{
    private readonly GoJsonWriter _json = new();

    public override string ToString() => _json.ToString();

    public void BeginObject() => _json.BeginObject();

    public void EndObject() => _json.EndObject();

    public void BeginArray() => _json.BeginArray();

    public void EndArray() => _json.EndArray();

    /// <summary>The name of a member; its value follows.</summary>
    public ResponseJson Name(string name)
    {
        _json.Name(name);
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
            _json.Name(name).Raw(value.ToString(CultureInfo.InvariantCulture));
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
        _json.Name(name).BeginArray();
        foreach (string value in values)
            String(value);
        _json.EndArray();
    }

    public void Always(string name, long value) => _json.Name(name).Number(value);

    public void Always(string name, bool value) => _json.Name(name).Boolean(value);

    public void Always(string name, string value) => Name(name).String(value);

    public void Null(string name) => _json.Name(name).Null();

    public void String(string value) => _json.Raw(GoJson.Quote(value, hasShortEscapes: true));

    public void Base64(ByteString value) => _json.Raw($"\"{value.ToBase64()}\"");

    /// <summary>A member that is an object, or nothing if there is no message.</summary>
    public void Object<T>(string name, T? message, Action<T> write)
        where T : class
    {
        if (message is null)
            return;
        _json.Name(name).BeginObject();
        write(message);
        _json.EndObject();
    }

    /// <summary>A member that is a list of objects, or nothing if it is empty.</summary>
    public void Objects<T>(string name, IReadOnlyCollection<T> messages, Action<T> write)
    {
        if (messages.Count > 0)
            AlwaysObjects(name, messages, write);
    }

    public void AlwaysObjects<T>(string name, IReadOnlyCollection<T> messages, Action<T> write) =>
        Name(name).Array(messages, write);

    public void Array<T>(IEnumerable<T> messages, Action<T> write)
    {
        _json.BeginArray();
        foreach (T message in messages)
        {
            _json.BeginObject();
            write(message);
            _json.EndObject();
        }
        _json.EndArray();
    }
}
