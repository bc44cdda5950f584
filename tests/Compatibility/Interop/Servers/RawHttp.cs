using System.Globalization;
using System.Net.Sockets;
using System.Text;

namespace Interop.Servers;

/// <summary>HTTP/1.1 without a library between: the target goes out as it is written, the answer comes back as it was sent.</summary>
internal static class RawHttp
{
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(20);

    /// <param name="headers">Lines besides Host, Connection and Content-Length.</param>
    public static async Task<RawAnswer> SendAsync(int port, string method, string target, string body = "", params string[] headers)
    {
        using var patience = new CancellationTokenSource(s_patience);
        using var client = new TcpClient();
        await client.ConnectAsync("127.0.0.1", port, patience.Token);
        await using NetworkStream stream = client.GetStream();
        byte[] content = Encoding.UTF8.GetBytes(body);
        string[] lines = [$"{method} {target} HTTP/1.1", $"Host: 127.0.0.1:{port}", "Connection: close", $"Content-Length: {content.Length}", .. headers, "", ""];
        await stream.WriteAsync((byte[])[.. Encoding.UTF8.GetBytes(string.Join("\r\n", lines)), .. content], patience.Token);
        using var answer = new MemoryStream();
        await stream.CopyToAsync(answer, patience.Token);
        return Parse(Encoding.UTF8.GetString(answer.ToArray()));
    }

    private static RawAnswer Parse(string text)
    {
        int end = text.IndexOf("\r\n\r\n", StringComparison.Ordinal);
        string[] lines = text[..end].Split("\r\n");
        var headers = new SortedDictionary<string, string>(StringComparer.OrdinalIgnoreCase);
        foreach (string line in lines.Skip(1))
            headers[line[..line.IndexOf(':', StringComparison.Ordinal)]] = line[(line.IndexOf(':', StringComparison.Ordinal) + 1)..].Trim();
        string body = text[(end + 4)..];
        return new RawAnswer(int.Parse(lines[0].Split(' ')[1], CultureInfo.InvariantCulture), headers, headers.Remove("Transfer-Encoding") ? Join(body) : body);
    }

    // The chunks of these answers hold ASCII or whole characters, but their lengths count bytes.
    private static string Join(string chunks)
    {
        byte[] bytes = Encoding.UTF8.GetBytes(chunks);
        var whole = new MemoryStream();
        for (int at = 0; ;)
        {
            int line = Array.IndexOf(bytes, (byte)'\r', at);
            int length = int.Parse(Encoding.ASCII.GetString(bytes, at, line - at), NumberStyles.HexNumber, CultureInfo.InvariantCulture);
            if (length == 0)
                return Encoding.UTF8.GetString(whole.ToArray());
            whole.Write(bytes, line + 2, length);
            at = line + 2 + length + 2;
        }
    }
}

/// <param name="Headers">By name, whatever its case.</param>
internal sealed record RawAnswer(int Status, SortedDictionary<string, string> Headers, string Body);
