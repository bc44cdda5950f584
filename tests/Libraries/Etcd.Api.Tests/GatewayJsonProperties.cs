using System.Buffers;
using System.Collections;
using System.Text;
using System.Text.Json;
using Etcd.Api.Gateway;
using Google.Protobuf;
using Google.Protobuf.Reflection;

namespace Etcd.Api.Tests;

/// <summary>The gateway's JSON against that of the protobuf library, for random messages.</summary>
public sealed class GatewayJsonProperties
{
    private static readonly JsonFormatter s_library = new(JsonFormatter.Settings.Default.WithPreserveProtoFieldNames(true));

    [Fact]
    public void Response_CutAnywhere_IsWhatTheLibraryFormats()
    {
        var random = new Random(1);
        foreach (MessageDescriptor type in GatewayRoutes.Contracts.Values.Select(static method => method.OutputType))
        {
            for (int round = 0; round < 50; round++)
            {
                IMessage message = NewMessage(type, random, depth: 5);
                Assert.Equal(ByLibrary(message), InPieces(message, random));
            }
        }
    }

    [Fact]
    public void Request_AsTheLibraryFormatsIt_IsReadBack()
    {
        var random = new Random(1);
        foreach (MessageDescriptor type in GatewayRoutes.Contracts.Values.SelectMany(static method => Enumerable.Repeat(method.InputType, 50)))
        {
            IMessage message = NewMessage(type, random, depth: 5);
            Assert.Equal(message, type.Parser.ParseFrom(RequestJson.Read(Encoding.UTF8.GetBytes(s_library.Format(message)), type)));
        }
    }

    private static string ByLibrary(IMessage message)
    {
        var output = new ArrayBufferWriter<byte>();
        using (var json = new Utf8JsonWriter(output, GatewayJson.Compact))
            JsonElement.Parse(s_library.Format(message)).WriteTo(json);
        return Encoding.UTF8.GetString(output.WrittenSpan);
    }

    private static string InPieces(IMessage message, Random random)
    {
        byte[] encoded = message.ToByteArray();
        var output = new ArrayBufferWriter<byte>();
        using var json = new ResponseJson(output, message.Descriptor, encoded.Length, isPart: false);
        int used = 0, given = 0;
        do
        {
            given = Math.Min(encoded.Length, given + random.Next(40));
            used += json.Write(encoded.AsSpan(used..given));
        }
        while (given < encoded.Length);
        return Encoding.UTF8.GetString(output.WrittenSpan);
    }

    private static IMessage NewMessage(MessageDescriptor type, Random random, int depth)
    {
        IMessage message = type.Parser.ParseFrom(ByteString.Empty);
        foreach (FieldDescriptor field in type.Fields.InDeclarationOrder().Where(field => depth > 0 || field.FieldType != FieldType.Message))
        {
            for (int times = random.Next(3); times > 0; times--)
            {
                if (field.IsRepeated)
                    ((IList)field.Accessor.GetValue(message)).Add(NewValue(field, random, depth));
                else
                    field.Accessor.SetValue(message, NewValue(field, random, depth));
            }
        }
        return message;
    }

    private static object NewValue(FieldDescriptor field, Random random, int depth) => field.FieldType switch
    {
        FieldType.Message => NewMessage(field.MessageType, random, depth - 1),
        FieldType.Bytes => ByteString.CopyFrom(random.GetItems<byte>([0, 1, 62, 251, 255], random.Next(4) * random.Next(60))),
        FieldType.String => random.GetString("a\"\\<é\n\u2028", random.Next(30)),
        FieldType.Bool => random.Next(2) == 0,
        FieldType.Int64 => random.NextInt64(long.MinValue, long.MaxValue) >> random.Next(64),
        FieldType.UInt64 => (ulong)random.NextInt64(long.MinValue, long.MaxValue) >> random.Next(64),
        FieldType.UInt32 => (uint)random.NextInt64(),
        FieldType.Enum => Enum.ToObject(field.EnumType.ClrType, random.Next(-1, 5)),
        _ => throw new NotSupportedException($"{field.FullName}: ResponseJson does not know fields of type {field.FieldType}"),
    };
}
