using System.Buffers.Binary;
using System.Net.Http.Headers;
using Etcd.TestKit;
using Google.Protobuf;
using Google.Protobuf.Reflection;

namespace DropIn.Wire.Calls;

/// <summary>Calls by gRPC. It reads fields from the encoding, where an empty one differs from a missing one.</summary>
internal sealed class GrpcCaller(WireMember member) : WireCaller(member)
{
    protected override async Task<List<(IMessage Message, string[] Fields)>> SendAsync(
        MethodDescriptor method, string[] requests, int messages, List<string> facts)
    {
        using var limit = new CancellationTokenSource(Wait.Limit);
        using HttpClient http = RawGrpc.CreateClient(certificate: null, Wait.Limit);
        using HttpRequestMessage request =
            RawGrpc.CreateRequest($"http://127.0.0.1:{Member.Plan.ClientPort}/{method.Service.FullName}/{method.Name}", [], Token);
        request.Content = new ByteArrayContent([.. requests.SelectMany(json => Frame(JsonParser.Default.Parse(json, method.InputType)))])
        {
            Headers = { ContentType = new("application/grpc") },
        };
        using HttpResponseMessage response = await http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, limit.Token);
        facts.AddRange(
            [$"status {(int)response.StatusCode}", .. Name("header", response.Headers), .. Name("header", response.Content.Headers)]);
        Stream body = await response.Content.ReadAsStreamAsync(limit.Token);
        List<(IMessage, string[])> received = [];
        byte[] prefix = new byte[RawGrpc.PrefixBytes];
        while (received.Count < messages)
        {
            if (await body.ReadAtLeastAsync(prefix, prefix.Length, throwOnEndOfStream: false, limit.Token) == 0)
            {
                facts.AddRange(Name("trailer", response.TrailingHeaders));
                break;
            }
            byte[] message = new byte[BinaryPrimitives.ReadInt32BigEndian(prefix.AsSpan(1))];
            await body.ReadExactlyAsync(message, limit.Token);
            received.Add((method.OutputType.Parser.ParseFrom(message), [.. FieldsOf(ByteString.CopyFrom(message), method.OutputType)]));
        }
        return received;
    }

    private static byte[] Frame(IMessage message)
    {
        byte[] frame = [.. new byte[RawGrpc.PrefixBytes], .. message.ToByteArray()];
        BinaryPrimitives.WriteInt32BigEndian(frame.AsSpan(1), frame.Length - RawGrpc.PrefixBytes);
        return frame;
    }

    private static IEnumerable<string> Name(string kind, HttpHeaders headers) =>
        headers.NonValidated.Select(one => $"{kind} {one.Key.ToLowerInvariant()}: {one.Value}");

    private static List<string> FieldsOf(ByteString message, MessageDescriptor contract)
    {
        List<string> fields = [];
        using CodedInputStream input = message.CreateCodedInput();
        while (input.ReadTag() is not 0 and var tag)
        {
            FieldDescriptor? field = contract.FindFieldByNumber(WireFormat.GetTagFieldNumber(tag));
            string name = field?.Name ?? $"{WireFormat.GetTagFieldNumber(tag)}";
            fields.Add(name);
            if (field is { FieldType: FieldType.Message })
                fields.AddRange(FieldsOf(input.ReadBytes(), field.MessageType).Select(inner => $"{name}.{inner}"));
            else
                input.SkipLastField();
        }
        return fields;
    }
}
