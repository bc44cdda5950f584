using System.Buffers;
using System.Globalization;
using Etcd.Foundation.GoText;
using Etcd.Server;
using Etcd.Store.V2;
using Microsoft.AspNetCore.Http;

namespace Etcd.Api.V2;

/// <summary>Answers of the v2 API: headers, events, refusals (docs/formats/v2.md#answers, #errors).</summary>
internal sealed class V2Reply(IMember member)
{
    public const int ShortBytes = 4096;

    /// <summary>The nodes, the text, and that text in the connection.</summary>
    private const int Copies = 4;

    private const string Json = "application/json", ClusterIdName = "X-Etcd-Cluster-Id";
    private const int LargestKeptBuffer = 1024 * 1024;

    [ThreadStatic]
    private static ArrayBufferWriter<byte>? s_buffer;

    private readonly string _clusterId = member.ClusterId.ToString("x", CultureInfo.InvariantCulture);

    /// <summary>Headers with the index of the store, and the index and term of raft.</summary>
    public static IReadOnlyList<string> IndexNames { get; } = ["X-Etcd-Index", "X-Raft-Index", "X-Raft-Term"];

    /// <summary>Headers of every answer about keys.</summary>
    public IReadOnlyList<(string Name, string Value)> CommonHeaders => [("Content-Type", Json), (ClusterIdName, _clusterId)];

    public static int StatusOf(V2Event shown) => shown.IsCreation ? StatusCodes.Status201Created : StatusCodes.Status200OK;

    /// <summary>Memory for making a response. Short ones, such as those about locks and leaders, never wait for any.</summary>
    public static long CostOf(long responseBytes) => responseBytes <= ShortBytes ? 0 : Copies * responseBytes;

    /// <summary>What a result needs beyond the memory that was reserved for it: the store may have changed since it was measured.</summary>
    public static long CostOf(V2Result result, long reservedBytes) =>
        CostOf(result.Event is { } shown ? V2Sizes.OfAnswer(shown) : result.Error?.Cause.Length ?? 0) - reservedBytes;

    public void SetClusterId(HttpContext context) => context.Response.Headers[ClusterIdName] = _clusterId;

    /// <summary>Indexes of the store and of raft.</summary>
    public void SetIndexes(HttpContext context, ulong etcdIndex)
    {
        IHeaderDictionary headers = context.Response.Headers;
        headers[IndexNames[0]] = Text(etcdIndex);
        headers[IndexNames[1]] = Text(member.CommittedIndex);
        headers[IndexNames[2]] = Text(member.RaftTerm);
    }

    /// <param name="withNodes">False for <c>noValueOnSuccess</c>.</param>
    public void WriteEvent(HttpContext context, V2Event shown, bool withNodes)
    {
        SetIndexes(context, shown.EtcdIndex);
        Write(context, StatusOf(shown), (shown, withNodes), static (output, answer) => WriteLine(output, answer.shown, answer.withNodes));
    }

    public static void WriteError(HttpContext context, V2Error refusal)
    {
        context.Response.Headers[IndexNames[0]] = Text(refusal.Index);
        Write(context, refusal.HttpStatus, refusal, static (output, refusal) => WriteLine(output, refusal));
    }

    /// <summary>A refusal outside of <c>/v2/keys</c>. No line end follows.</summary>
    public static void WriteMessage(HttpContext context, int status, string message) => Write(context, status, message, static (output, message) =>
    {
        output.Write("{\"message\":"u8);
        GoJson.WriteString(output, message);
        output.Write("}"u8);
    });

    /// <summary>One event as a line of JSON.</summary>
    public static void WriteLine(IBufferWriter<byte> output, V2Event shown, bool withNodes)
    {
        V2Json.WriteEvent(output, shown, V2Path.KeysRoot, withNodes);
        output.Write("\n"u8);
    }

    /// <summary>One refusal as a line of JSON.</summary>
    public static void WriteLine(IBufferWriter<byte> output, V2Error refusal)
    {
        refusal.WriteJson(output, V2Path.KeysRoot);
        output.Write("\n"u8);
    }

    /// <summary>Sends a whole answer of JSON with its length.</summary>
    public static void Write<T>(HttpContext context, int status, T content, Action<IBufferWriter<byte>, T> write)
    {
        ArrayBufferWriter<byte> buffer = s_buffer ??= new ArrayBufferWriter<byte>(1024);
        buffer.ResetWrittenCount();
        write(buffer, content);
        context.Response.StatusCode = status;
        context.Response.ContentType = Json;
        context.Response.ContentLength = buffer.WrittenCount;
        context.Response.BodyWriter.Write(buffer.WrittenSpan);
        if (buffer.Capacity > LargestKeptBuffer)
            s_buffer = null;
    }

    private static string Text(ulong number) => number.ToString(CultureInfo.InvariantCulture);
}
