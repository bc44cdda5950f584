using Etcd.Protocol.Elections;
using Etcd.Protocol.Locks;
using Etcd.Protocol.Rpc;
using Etcd.TestKit;
using Google.Protobuf;
using Google.Protobuf.Reflection;

namespace DropIn.Wire.Calls;

/// <summary>What one call has shown on the wire.</summary>
/// <param name="Facts">Its status, headers and trailers, and the fields that each message has.</param>
internal sealed record WireResponse(string Method, string Request, bool IsOk, IReadOnlyList<string> Facts);

/// <summary>Calls one member, and records each response without the values of its fields.</summary>
internal abstract class WireCaller(WireMember member)
{
    /// <summary>All methods of Go's etcd.</summary>
    public static IReadOnlyList<MethodDescriptor> Methods { get; } =
    [
        .. new[] { RpcReflection.Descriptor, V3LockReflection.Descriptor, V3ElectionReflection.Descriptor }
            .SelectMany(static file => file.Services).SelectMany(static service => service.Methods),
    ];

    public WireMember Member => member;

    public List<WireResponse> Responses { get; } = [];

    public string? Token { get; set; }

    /// <summary>Makes a call, and reads its response to the end.</summary>
    /// <param name="request">JSON. Single quotes stand for double ones.</param>
    /// <returns>The first message; null if there is none.</returns>
    public Task<IMessage?> CallAsync(string method, string request = "{}") => StreamAsync(method, int.MaxValue, request);

    /// <summary>Records only the first success, for a call that has to wait for the cluster.</summary>
    public Task CallUntilOkAsync(string method, string request) => Wait.UntilAsync(
        async () =>
        {
            if (await CallAsync(method, request) is not null)
                return true;
            Responses.RemoveAt(Responses.Count - 1);
            return false;
        },
        method);

    /// <summary>Makes a call, and reads up to a number of messages.</summary>
    /// <inheritdoc cref="CallAsync"/>
    public async Task<IMessage?> StreamAsync(string method, int messages, params string[] requests)
    {
        MethodDescriptor contract = Methods.Single(one => one.Name == method);
        List<string> facts = [];
        var received = await SendAsync(contract, [.. requests.Select(static one => one.Replace('\'', '"'))], messages, facts);
        // A progress response can overtake the creation of its watch, and the snapshots have different numbers of parts.
        foreach (var (number, message) in received.OrderBy(static one => one.Message is not WatchResponse { Created: true }).Index())
        {
            string name = method == "Snapshot" ? "message" : $"message {number + 1}";
            facts.AddRange(message.Fields.CountBy(static field => field).Select(field => $"{name}: {field.Key} x{field.Value}"));
        }
        Responses.Add(new WireResponse(method, string.Concat(requests), received.Count > 0, facts));
        return received.FirstOrDefault().Message;
    }

    /// <param name="facts">Gets all that is not in a message.</param>
    /// <returns>Each message, with the path of every field in it.</returns>
    protected abstract Task<List<(IMessage Message, string[] Fields)>> SendAsync(
        MethodDescriptor method, string[] requests, int messages, List<string> facts);
}
