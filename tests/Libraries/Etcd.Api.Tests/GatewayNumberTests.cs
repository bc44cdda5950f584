using System.Buffers;
using System.Text;
using System.Text.Json.Nodes;
using Etcd.Api.Gateway;
using Google.Protobuf;
using Google.Protobuf.Reflection;

namespace Etcd.Api.Tests;

/// <summary>64-bit numbers go through the JSON gateway unchanged, in every field of every route.</summary>
public sealed class GatewayNumberTests
{
    // Neither has a floating-point neighbour that is equal to it.
    private const long Number = long.MaxValue - 64;
    private const ulong Unsigned = ulong.MaxValue - 64;
    private const int Depth = 4; // Transactions contain transactions.

    public static TheoryData<string> Paths => [.. GatewayRoutes.Contracts.Keys];

    [Theory]
    [MemberData(nameof(Paths))]
    public void Request_NumbersAndText_AreExact(string path)
    {
        MessageDescriptor type = GatewayRoutes.Contracts[path].InputType;
        foreach ((JsonObject asNumber, JsonObject asText, IMessage message) in Spellings(type, Depth))
        {
            byte[] expected = message.ToByteArray();
            Assert.Equal(expected, Parse(asNumber.ToJsonString(), type));
            Assert.Equal(expected, Parse(asText.ToJsonString(), type));
        }
    }

    [Theory]
    [MemberData(nameof(Paths))]
    public void Response_Numbers_AreExactText(string path)
    {
        MessageDescriptor type = GatewayRoutes.Contracts[path].OutputType;
        foreach ((_, JsonObject asText, IMessage message) in Spellings(type, Depth))
        {
            var output = new ArrayBufferWriter<byte>();
            using var json = new ResponseJson(output, type, message.CalculateSize(), isPart: false);
            json.Write(message.ToByteArray());
            Assert.Equal(asText.ToJsonString(), Encoding.UTF8.GetString(output.WrittenSpan));
        }
    }

    [Theory]
    [InlineData("12e2", 1200)]
    [InlineData("\"12e2\"", 1200)]
    [InlineData("7.0", 7)]
    [InlineData("-1", -1)]
    public void Request_OtherSpellingsOfIntegers_AreRead(string json, long expected)
    {
        MessageDescriptor type = GatewayRoutes.Contracts["lease/revoke"].InputType;
        Assert.Equal(expected, Protocol.Rpc.LeaseRevokeRequest.Parser.ParseFrom(Parse($$"""{"ID":{{json}}}""", type)).ID);
    }

    private static byte[] Parse(string json, MessageDescriptor type) => GatewayJson.ParseRequest(Encoding.UTF8.GetBytes(json), type);

    /// <summary>For each 64-bit field within <paramref name="depth"/> messages: a message with nothing else in it, as JSON and as itself.</summary>
    private static IEnumerable<(JsonObject AsNumber, JsonObject AsText, IMessage Message)> Spellings(MessageDescriptor type, int depth)
    {
        foreach (FieldDescriptor field in type.Fields.InDeclarationOrder())
        {
            if (field.FieldType is FieldType.Int64 or FieldType.UInt64)
            {
                object number = field.FieldType == FieldType.Int64 ? (object)Number : Unsigned;
                yield return (Json(field, JsonNode.Parse(number.ToString()!)!), Json(field, JsonValue.Create(number.ToString()!)!), Message(type, field, number));
            }
            else if (field.FieldType == FieldType.Message && depth > 0)
            {
                foreach ((JsonObject asNumber, JsonObject asText, IMessage inner) in Spellings(field.MessageType, depth - 1))
                    yield return (Json(field, asNumber), Json(field, asText), Message(type, field, inner));
            }
        }
    }

    private static JsonObject Json(FieldDescriptor field, JsonNode value) => new() { [field.Name] = field.IsRepeated ? new JsonArray(value) : value };

    private static IMessage Message(MessageDescriptor type, FieldDescriptor field, object value)
    {
        IMessage message = type.Parser.ParseFrom(ReadOnlySpan<byte>.Empty);
        if (field.IsRepeated)
            ((System.Collections.IList)field.Accessor.GetValue(message)).Add(value);
        else
            field.Accessor.SetValue(message, value);
        return message;
    }
}
