using Google.Protobuf;
using Google.Protobuf.Reflection;

namespace Etcd.Protocol.Tests;

public sealed class AnyTextTests
{
    [Fact]
    public void EveryStringField_WithLatin1_IsRead()
    {
        FieldDescriptor[] fields =
        [
            .. from type in typeof(AnyText).Assembly.GetTypes()
               where type.IsAssignableTo(typeof(IMessage))
               from field in ((IMessage)Activator.CreateInstance(type)!).Descriptor.Fields.InDeclarationOrder()
               where field.FieldType == FieldType.String
               select field,
        ];
        Assert.True(fields.Length > 100);
        Assert.All(fields, static field =>
        {
            using var bytes = new MemoryStream();
            using (var output = new CodedOutputStream(bytes, leaveOpen: true))
            {
                output.WriteTag(field.FieldNumber, WireFormat.WireType.LengthDelimited);
                output.WriteBytes(ByteString.CopyFrom((byte)'a', 0xe9));
            }
            object value = field.Accessor.GetValue(field.ContainingType.Parser.ParseFrom(bytes.ToArray()));
            Assert.Equal("a\uFFFD", value is IList<string> list ? Assert.Single(list) : value);
        });
    }
}
