using System.Buffers;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;

namespace Etcd.Foundation;

/// <summary>Writes JSON that need not be spelled as Go's.</summary>
public static class JsonOutput
{
    /// <summary>One object, in UTF-8.</summary>
    /// <param name="encoder">Decides what is escaped.</param>
    public static ReadOnlyMemory<byte> Object(Action<Utf8JsonWriter> writeProperties, JavaScriptEncoder? encoder = null)
    {
        var bytes = new ArrayBufferWriter<byte>();
        using (var json = new Utf8JsonWriter(bytes, new JsonWriterOptions { Encoder = encoder }))
        {
            json.WriteStartObject();
            writeProperties(json);
            json.WriteEndObject();
        }
        return bytes.WrittenMemory;
    }

    /// <summary>One object on one line.</summary>
    public static string Line(Action<Utf8JsonWriter> writeProperties, JavaScriptEncoder? encoder = null) =>
        Encoding.UTF8.GetString(Object(writeProperties, encoder).Span) + "\n";

    /// <summary>Writes an array with an object for each item.</summary>
    public static void WriteObjects<T>(this Utf8JsonWriter json, string name, IEnumerable<T> items, Action<T> writeProperties)
    {
        json.WriteStartArray(name);
        foreach (T item in items)
        {
            json.WriteStartObject();
            writeProperties(item);
            json.WriteEndObject();
        }
        json.WriteEndArray();
    }

    public static void WriteStrings(this Utf8JsonWriter json, string name, IEnumerable<string> items)
    {
        json.WriteStartArray(name);
        foreach (string item in items)
            json.WriteStringValue(item);
        json.WriteEndArray();
    }
}
