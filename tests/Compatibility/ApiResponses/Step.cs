using Etcd.Protocol.Rpc;
using Google.Protobuf;
using Google.Protobuf.Reflection;

namespace ApiResponses;

/// <summary>One thing that a run does to its clusters.</summary>
internal abstract record Step;

/// <summary>Stops a member and starts it again.</summary>
internal sealed record Restart(Side Side, bool Kills) : Step;

/// <summary>A gRPC call with one request, which may be malformed.</summary>
/// <param name="User">Empty for a caller without credentials.</param>
internal sealed record Call(string User, string Method, ByteString Bytes) : Step
{
    public const string Root = "root";

    private static readonly Dictionary<string, MethodDescriptor> s_methods =
        RpcReflection.Descriptor.Services.SelectMany(static service => service.Methods).ToDictionary(static method => method.Name);

    public Call(string user, string method, IMessage request)
        : this(user, method, request.ToByteString())
    {
    }

    public static IEnumerable<string> AllMethods => s_methods.Keys;

    public MethodDescriptor Descriptor => s_methods[Method];

    /// <summary>Null if the bytes cannot be decoded.</summary>
    public IMessage? Request
    {
        get
        {
            try
            {
                return Descriptor.InputType.Parser.ParseFrom(Bytes);
            }
            catch (InvalidProtocolBufferException)
            {
                return null;
            }
        }
    }

    /// <summary>Whether an ordinary client could have encoded it.</summary>
    public bool IsCanonical =>
        Request is not null && Descriptor.InputType.Parser.WithDiscardUnknownFields(true).ParseFrom(Bytes).ToByteString() == Bytes;

    public override string ToString() =>
        $"{Method} by \"{User}\": {(IsCanonical ? "" : $"bytes {Convert.ToHexString(Bytes.Span)} ")}{Request}";
}

/// <summary>The program that a member runs.</summary>
internal enum Side
{
    Ours,
    Go,
}
