using System.Globalization;
using System.Text;
using Etcd.Foundation.GoText;

namespace Etcd.Cli;

/// <summary>The JSON object that a command reports. It gives each kind of value one form in all commands.</summary>
public sealed class JsonResult
{
    private readonly StringBuilder _text = new("{");

    public JsonResult Member(string name, string? value) => Add(name, value is null ? "null" : GoJson.Quote(value));

    public JsonResult Member(string name, bool value) => Add(name, value ? "true" : "false");

    public JsonResult Member(string name, long? value) => Add(name, value?.ToString(CultureInfo.InvariantCulture) ?? "null");

    public JsonResult Member(string name, DateTimeOffset? time) => Member(name, time is { } known ? $"{known.UtcDateTime:s}Z" : null);

    public JsonResult Member(string name, IEnumerable<string> values) =>
        Add(name, $"[{string.Join(',', values.Select(static value => GoJson.Quote(value)))}]");

    /// <summary>Writes an id in hexadecimal, as commands take it. Many JSON readers would round a number of 64 bits.</summary>
    public JsonResult Id(string name, ulong id) => Member(name, $"{id:x}");

    /// <param name="writeMembers">What it writes to this result goes into the object of its item.</param>
    public JsonResult Objects<T>(string name, IEnumerable<T> items, Action<T> writeMembers)
    {
        Add(name, "[");
        foreach (T item in items)
        {
            Append("{");
            writeMembers(item);
            _text.Append('}');
        }
        _text.Append(']');
        return this;
    }

    public override string ToString() => $"{_text}}}";

    private JsonResult Add(string name, string json) => Append($"\"{name}\":{json}");

    private JsonResult Append(string json)
    {
        _text.Append(_text[^1] is '{' or '[' ? "" : ",").Append(json);
        return this;
    }
}
