using System.Globalization;
using System.Net;
using System.Text;
using System.Text.Json;
using Etcd.Peer.Wire;
using Etcd.Server.Peers;
using Google.Protobuf;

namespace Etcd.Peer.Dialling;

/// <summary>What another member answered to a question, read to the end.</summary>
/// <param name="Question">URL, for texts.</param>
/// <param name="ClusterId">0 if the answer does not say.</param>
internal sealed record PeerAnswer(string Question, HttpStatusCode Status, ulong ClusterId, byte[] Body)
{
    /// <summary>A lease may have many keys; nothing else that is asked for is long.</summary>
    private const int MaxBytes = 64 * 1024 * 1024;
    private const int MaxQuotedCharacters = 200;

    /// <summary>Without the line end.</summary>
    public string Text => Encoding.UTF8.GetString(Body).TrimEnd('\n');

    public static async Task<PeerAnswer> ReadAsync(HttpResponseMessage response, string question, CancellationToken cancellationToken)
    {
        string? cluster = response.Headers.TryGetValues(PeerHeaders.ClusterId, out IEnumerable<string>? values) ? values.FirstOrDefault() : null;
        _ = ulong.TryParse(cluster, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out ulong clusterId);
        return new PeerAnswer(question, response.StatusCode, clusterId, await ReplyText.ReadAsync(response, MaxBytes, cancellationToken));
    }

    /// <exception cref="PeerCallException">It is a refusal.</exception>
    public PeerAnswer RequireOk() => Status == HttpStatusCode.OK ? this : throw Unexpected();

    /// <summary>A member that lacks the route says no.</summary>
    /// <exception cref="PeerCallException">It is neither yes nor no.</exception>
    public bool IsYes() => (Status, Text) switch
    {
        (HttpStatusCode.OK, "true") => true,
        (HttpStatusCode.OK, "false") or (HttpStatusCode.NotFound, _) => false,
        _ => throw Unexpected(),
    };

    public PeerCallException Unexpected()
    {
        string text = Text;
        return new PeerCallException($"{Question} answered {(int)Status}: {(text.Length <= MaxQuotedCharacters ? text : text[..MaxQuotedCharacters])}");
    }

    /// <exception cref="PeerCallException">The body is not the JSON that <paramref name="read"/> expects.</exception>
    public T Json<T>(Func<JsonElement, PeerAnswer, T> read)
    {
        try
        {
            using JsonDocument document = JsonDocument.Parse(Body);
            return read(document.RootElement, this);
        }
        catch (Exception e) when (e is JsonException or FormatException or InvalidOperationException)
        {
            throw new PeerCallException($"{Question} answered something other than expected: {e.Message}", e);
        }
    }

    /// <exception cref="PeerCallException">The body is not such a message.</exception>
    public T Message<T>(MessageParser<T> parser)
        where T : IMessage<T>
    {
        try
        {
            return parser.ParseFrom(Body);
        }
        catch (InvalidProtocolBufferException e)
        {
            throw new PeerCallException($"{Question} answered something other than expected: {e.Message}", e);
        }
    }
}
