using System.Buffers.Binary;
using System.Net;
using System.Net.WebSockets;
using System.Text;
using System.Text.Json.Nodes;
using Etcd.Api.Gateway;
using Etcd.Protocol.Errors;
using Etcd.Simulation.Rights;
using Etcd.Simulation.Scheduling;
using Etcd.TestKit;
using Google.Protobuf;
using Google.Protobuf.Reflection;

namespace AccessRights.Sending;

/// <summary>Sends requests over each wire, with clients that share no code with the product. Callers with the same certificate share
/// connections, so a door that remembers an earlier caller is noticed.</summary>
/// <param name="chance">Chooses among the ways to send a token.</param>
internal sealed class Clients(TestPki pki, SimRandom chance, CancellationToken limit) : IDisposable
{
    private static readonly JsonParser s_parser = new(JsonParser.Settings.Default.WithIgnoreUnknownFields(true));
    private static readonly JsonFormatter s_formatter = new(JsonFormatter.Settings.Default.WithPreserveProtoFieldNames(true));

    private static readonly Dictionary<string, MethodDescriptor> s_contracts = typeof(EtcdError).Assembly.GetExportedTypes()
        .Select(static type => type.Name.EndsWith("Reflection", StringComparison.Ordinal) ? type.GetProperty("Descriptor") : null)
        .SelectMany(static property => (property?.GetValue(null) as FileDescriptor)?.Services ?? [])
        .SelectMany(static service => service.Methods)
        .ToDictionary(static method => $"{method.Service.Name}/{method.Name}", StringComparer.Ordinal);

    private readonly Dictionary<string, HttpClient> _byCertificate = [];

    /// <summary>The JSON gateway has several paths for most methods, and none for some.</summary>
    public static string[] PathsOf(string method, Wire wire) => wire == Wire.Grpc
        ? [$"/{s_contracts[method].Service.FullName}/{s_contracts[method].Name}"]
        : [.. GatewayRoutes.Contracts.Where(route => route.Value == s_contracts[method]).Select(static route => route.Key)
            .Order(StringComparer.Ordinal).SelectMany(static name => (string[])[$"/v3/{name}", $"/v3beta/{name}"])];

    /// <summary>The responses to one request.</summary>
    /// <exception cref="EtcdException">The call has ended with an error.</exception>
    public IAsyncEnumerator<IMessage> Open(Door door, string path, Drawn call, Caller caller) => (door.Wire switch
    {
        Wire.Grpc => OverGrpcAsync(door.Url + path, call, caller),
        Wire.Json => OverJsonAsync(door.Url + path, call, caller),
        _ => OverWebSocketAsync("ws" + door.Url["http".Length..] + path, call, caller),
    }).GetAsyncEnumerator(limit);

    /// <summary>Returns as soon as the headers have come.</summary>
    public async Task<HttpResponseMessage> SendAsync(string method, string url, Caller caller, HttpContent? body = null)
    {
        using var request = new HttpRequestMessage(new HttpMethod(method), url) { Content = body };
        return await SendAsync(request, caller, "authorization");
    }

    public void Dispose() => _byCertificate.Values.ToList().ForEach(static client => client.Dispose());

    private static IMessage FromJson(string line, Drawn call)
    {
        JsonNode json = JsonNode.Parse(line)!;
        if ((json["error"] as JsonObject ?? (json["error"] is null ? null : json)) is { } error)
            throw new EtcdException(new EtcdError((StatusCode)(int)error["code"]!, (string)error["message"]!));
        MethodDescriptor contract = s_contracts[call.Method];
        return s_parser.Parse((contract.IsServerStreaming ? json["result"]! : json).ToJsonString(), contract.OutputType);
    }

    private static EtcdException Rejection(bool isByDoor, string text) => new(isByDoor ? Door.Closed : new(StatusCode.Internal, text));

    private HttpClient ClientOf(Caller caller) => _byCertificate.GetValueOrDefault(caller.Certificate)
        ?? (_byCertificate[caller.Certificate] = RawGrpc.CreateClient(pki.Issue(caller.Certificate).Load(), Timeout.InfiniteTimeSpan));

    private Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, Caller caller, string header)
    {
        if (caller.Authorization is { } value)
            request.Headers.TryAddWithoutValidation(header, caller.Token is not null && chance.Chance(3000) ? $"Bearer {value}" : value);
        return ClientOf(caller).SendAsync(request, HttpCompletionOption.ResponseHeadersRead, limit);
    }

    private async IAsyncEnumerable<IMessage> OverGrpcAsync(string url, Drawn call, Caller caller)
    {
        using HttpRequestMessage request = RawGrpc.CreateRequest(url, call.Request.ToByteArray(), token: null);
        using HttpResponseMessage response = await SendAsync(request, caller, chance.OneOf("token", "authorization"));
        await using Stream body = await response.Content.ReadAsStreamAsync(limit);
        byte[] prefix = new byte[RawGrpc.PrefixBytes];
        while (await body.ReadAtLeastAsync(prefix, prefix.Length, throwOnEndOfStream: false, limit) > 0)
        {
            byte[] message = new byte[BinaryPrimitives.ReadInt32BigEndian(prefix.AsSpan(1))];
            await body.ReadExactlyAsync(message, limit);
            yield return s_contracts[call.Method].OutputType.Parser.ParseFrom(message);
        }
        var trailers = response.Headers.Concat(response.TrailingHeaders).ToLookup(static one => one.Key, static one => one.Value.First());
        string text = Uri.UnescapeDataString(trailers["grpc-message"].FirstOrDefault(""));
        var error = new EtcdError(Enum.Parse<StatusCode>(trailers["grpc-status"].Single()), text);
        throw new EtcdException(text.StartsWith("this port ", StringComparison.Ordinal) ? Door.Closed : error);
    }

    private async IAsyncEnumerable<IMessage> OverJsonAsync(string url, Drawn call, Caller caller)
    {
        using HttpResponseMessage response = await SendAsync("POST", url, caller, new StringContent(s_formatter.Format(call.Request)));
        using var body = new StreamReader(await response.Content.ReadAsStreamAsync(limit));
        while (await body.ReadLineAsync(limit) is { } line)
        {
            bool isRejected = response.StatusCode is HttpStatusCode.Forbidden or HttpStatusCode.BadRequest;
            yield return line.StartsWith('{') ? FromJson(line, call) : throw Rejection(isRejected, line);
        }
    }

    private async IAsyncEnumerable<IMessage> OverWebSocketAsync(string url, Drawn call, Caller caller)
    {
        using var socket = new ClientWebSocket { Options = { CollectHttpResponseDetails = true } };
        (string header, string? value) = (caller.Token?.Token, chance.Below(3)) switch
        {
            ({ } token, 0) => ("Cookie", $"token={token}"),
            ({ } token, 1) => ("Sec-WebSocket-Protocol", token),
            _ => ("Authorization", caller.Authorization),
        };
        if (header == "Sec-WebSocket-Protocol")
            Array.ForEach(["Bearer", value!], socket.Options.AddSubProtocol);
        else if (value is not null)
            socket.Options.SetRequestHeader(header, value);
        await socket.ConnectAsync(new Uri(url), ClientOf(caller), limit).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (socket.State != WebSocketState.Open)
            throw Rejection(socket.HttpStatusCode == HttpStatusCode.Forbidden, $"the handshake ends with {socket.HttpStatusCode}");
        await socket.SendAsync(Encoding.UTF8.GetBytes(s_formatter.Format(call.Request)), WebSocketMessageType.Text, true, limit);
        while (true)
        {
            using var message = new StreamReader(WebSocketStream.CreateReadableMessageStream(socket));
            string line = await message.ReadToEndAsync(limit);
            bool isRejected = line.StartsWith("CommonName ", StringComparison.Ordinal);
            yield return line.StartsWith('{') ? FromJson(line, call) : throw Rejection(isRejected, line);
        }
    }
}
