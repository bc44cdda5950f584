using System.Globalization;
using System.Net.Sockets;
using System.Text;

namespace DropIn.Wire;

/// <summary>One HTTP/1.1 request whose response is read chunk by chunk, which libraries hide.</summary>
internal sealed class RawExchange : IDisposable
{
    private readonly TcpClient _client;
    private readonly StreamReader _reader;
    private readonly CancellationTokenSource _limit;

    /// <param name="request">The bytes to send.</param>
    /// <param name="limit">For the whole exchange. Reads throw <see cref="OperationCanceledException"/> after it.</param>
    public RawExchange(int port, string request, TimeSpan? limit = null)
    {
        _client = new TcpClient("127.0.0.1", port);
        _client.GetStream().Write(Encoding.Latin1.GetBytes(request));
        _reader = new StreamReader(_client.GetStream(), Encoding.Latin1);
        _limit = new CancellationTokenSource(limit ?? TimeSpan.FromSeconds(60));
    }

    /// <summary>The response's headers by their names in lower case, and its trailers once the last chunk is read.</summary>
    public SortedDictionary<string, string> Headers { get; } = new(StringComparer.Ordinal);

    /// <param name="line">The method and the target.</param>
    public static string Request(string line, string body = "", string header = "Accept: */*") =>
        $"{line} HTTP/1.1\r\nHost: 127.0.0.1\r\n{header}\r\nContent-Length: {body.Length}\r\n\r\n{body}";

    /// <returns>The status code.</returns>
    public async Task<int> ReadHeadAsync()
    {
        string status = await ReadLineAsync();
        await ReadHeadersAsync();
        return int.Parse(status.Split(' ')[1], CultureInfo.InvariantCulture);
    }

    /// <summary>Reads a body of known length, or the next chunk.</summary>
    /// <returns>Null after the last chunk.</returns>
    public async Task<string?> ReadPartAsync()
    {
        if (Headers.TryGetValue("content-length", out string? length))
            return await ReadAsync(int.Parse(length, CultureInfo.InvariantCulture));
        int bytes = int.Parse(await ReadLineAsync(), NumberStyles.HexNumber, CultureInfo.InvariantCulture);
        if (bytes == 0)
        {
            await ReadHeadersAsync();
            return null;
        }
        string chunk = await ReadAsync(bytes);
        Assert.Equal("", await ReadLineAsync());
        return chunk;
    }

    public async Task<string> ReadAsync(int bytes)
    {
        char[] text = new char[bytes];
        int read = bytes == 0 ? 0 : await _reader.ReadBlockAsync(text, _limit.Token);
        return read == bytes ? new string(text) : throw new EndOfStreamException();
    }

    public void Dispose()
    {
        _reader.Dispose();
        _client.Dispose();
        _limit.Dispose();
    }

    private async Task<string> ReadLineAsync() => await _reader.ReadLineAsync(_limit.Token) ?? throw new EndOfStreamException();

    private async Task ReadHeadersAsync()
    {
        while ((await ReadLineAsync()).Split(": ", 2) is [var name, var value])
            Headers[name.ToLowerInvariant()] = value;
    }
}
