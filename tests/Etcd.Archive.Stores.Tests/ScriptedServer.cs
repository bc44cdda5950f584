using System.Collections.Concurrent;
using System.Globalization;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using System.Text;

namespace Etcd.Archive.Stores.Tests;

/// <param name="Line">Method and target.</param>
internal sealed record Request(string Line, IReadOnlyDictionary<string, string> Headers, string Body)
{
    public bool IsProbe => Line.EndsWith(Buckets.BucketStore.ProbeName, StringComparison.Ordinal);
}

/// <summary>An HTTP server on loopback that sends what a test's function returns, as it is, and closes the connection.</summary>
internal sealed class ScriptedServer : IDisposable
{
    /// <summary>At the end of a response: the connection stays open and silent.</summary>
    public const string Hang = "<hang>";

    /// <summary>Of a larger body the server reads only this much, and then cuts the connection.</summary>
    public const int MostBodyBytes = 100_000;

    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly CancellationTokenSource _end = new();
    private readonly Func<Request, string> _respond;
    private readonly X509Certificate2? _certificate;

    public ScriptedServer(Func<Request, string> respond, X509Certificate2? certificate = null)
    {
        (_respond, _certificate) = (respond, certificate);
        _listener.Start();
        _ = Task.Run(async () =>
        {
            while (true)
                _ = ServeAsync(await _listener.AcceptTcpClientAsync(_end.Token));
        });
    }

    public string Endpoint => $"{(_certificate is null ? "http" : "https")}://{_listener.LocalEndpoint}";

    public ConcurrentQueue<Request> Requests { get; } = new();

    public static string Response(int status, string body = "", string headers = "") =>
        $"HTTP/1.1 {status} X\r\nConnection: close\r\n{headers}Content-Length: {body.Length}\r\n\r\n{body}";

    public static string Error(int status, string code, string message = "", string headers = "") =>
        Response(status, $"<Error><Code>{code}</Code><Message>{message}</Message></Error>", headers);

    public void Dispose()
    {
        _end.Cancel();
        _listener.Dispose();
    }

    private async Task ServeAsync(TcpClient connection)
    {
        using (connection)
        {
            try
            {
                Stream stream = connection.GetStream();
                if (_certificate is not null)
                    await ((SslStream)(stream = new SslStream(stream))).AuthenticateAsServerAsync(_certificate);
                await RespondAsync(stream);
            }
            catch (Exception error) when (error is IOException or OperationCanceledException or AuthenticationException)
            {
                // The client has left, or the test is over.
            }
        }
    }

    private async Task RespondAsync(Stream stream)
    {
        using var reader = new StreamReader(stream, Encoding.Latin1);
        if (await reader.ReadLineAsync(_end.Token) is not { } line)
            return;
        var headers = new Dictionary<string, string>(StringComparer.OrdinalIgnoreCase);
        while ((await reader.ReadLineAsync(_end.Token))?.Split(": ", 2) is [string name, string value])
            headers[name] = value;
        if (headers.ContainsKey("Expect"))
            await stream.WriteAsync("HTTP/1.1 100 Continue\r\n\r\n"u8.ToArray(), _end.Token);
        int length = int.Parse(headers.GetValueOrDefault("Content-Length", "0"), CultureInfo.InvariantCulture);
        char[] body = new char[Math.Min(length, MostBodyBytes)];
        if (length > 0)
            await reader.ReadBlockAsync(body, _end.Token);
        if (length > MostBodyBytes)
            return;
        var request = new Request(line[..line.LastIndexOf(' ')], headers, new string(body));
        Requests.Enqueue(request);
        string response = _respond(request);
        await stream.WriteAsync(Encoding.Latin1.GetBytes(response.Replace(Hang, "", StringComparison.Ordinal)), _end.Token);
        if (response.EndsWith(Hang, StringComparison.Ordinal))
            await Task.Delay(Timeout.Infinite, _end.Token);
    }
}
