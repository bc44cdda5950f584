using System.Collections.Concurrent;
using System.Text.Json;
using Google.Protobuf.Reflection;

namespace Etcd.Api.Gateway;

/// <summary>A field of a response, prepared once: each watch event would otherwise look up and escape a dozen names.</summary>
internal sealed class JsonField(FieldDescriptor descriptor)
{
    private static readonly ConcurrentDictionary<MessageDescriptor, Dictionary<int, JsonField>> s_ofType = new();

    public FieldDescriptor Descriptor { get; } = descriptor;

    public JsonEncodedText Name { get; } = JsonEncodedText.Encode(descriptor.Name);

    public bool IsRepeated { get; } = descriptor.IsRepeated;

    /// <summary>The fields of its value, if that is a message. They are found at their first use, because types can be recursive.</summary>
    public Dictionary<int, JsonField> Fields => field ??= Of(Descriptor.MessageType);

    /// <summary>The fields of a message by their numbers. All threads share the result, so nobody may change it.</summary>
    public static Dictionary<int, JsonField> Of(MessageDescriptor type) => s_ofType.GetOrAdd(
        type, static type => type.Fields.InFieldNumberOrder().ToDictionary(each => each.FieldNumber, each => new JsonField(each)));
}
