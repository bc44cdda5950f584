using System.Collections.Concurrent;
using System.Collections.Specialized;
using System.Globalization;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Web;
using Etcd.Certificates.Keys;

namespace Etcd.TestKit.Fakes;

/// <param name="Line">Method and target.</param>
public sealed record Request(string Line, IReadOnlyDictionary<string, string> Headers, string Body)
{
    public bool IsProbe => (Line + Body).Contains("/.conditional-create", StringComparison.Ordinal);

    public string Method => Line.Split(' ')[0];

    public string Path => Line.Split(' ', '?')[1];

    public NameValueCollection Query => HttpUtility.ParseQueryString(Line.Split('?').ElementAtOrDefault(1) ?? "");

    public NameValueCollection Form => HttpUtility.ParseQueryString(Body);

    public string? Authorization => Headers.GetValueOrDefault("Authorization");
}

/// <summary>An HTTP server on loopback that sends what a test's function returns, as it is, and closes the connection.</summary>
public sealed class ScriptedHttpServer : IDisposable
{
    /// <summary>At the end of a response: the connection stays open and silent.</summary>
    public const string Hang = "<hang>";

    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly CancellationTokenSource _end = new();
    private readonly Func<Request, string> _respond;
    private readonly X509Certificate2? _certificate;

    public ScriptedHttpServer(Func<Request, string> respond, X509Certificate2? certificate = null)
    {
        (_respond, _certificate) = (respond, certificate is null ? null : TlsKeys.Shared.Prepare(new(certificate)));
        _listener.Start();
        _ = Task.Run(async () =>
        {
            while (true)
                _ = ServeAsync(await _listener.AcceptTcpClientAsync(_end.Token));
        });
    }

    public string Endpoint => $"{(_certificate is null ? "http" : "https")}://{_listener.LocalEndpoint}";

    /// <summary>Of a larger body the server reads only this much, and then cuts the connection.</summary>
    public int MostBodyBytes { get; set; } = 100_000;

    /// <summary>If it returns a response, the server sends that and closes the connection without reading the body.</summary>
    public Func<Request, string?>? RespondToHeaders { get; set; }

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
        var request = new Request(line[..line.LastIndexOf(' ')], headers, "");
        if (RespondToHeaders?.Invoke(request) is { } early)
        {
            await stream.WriteAsync(Encoding.Latin1.GetBytes(early), _end.Token);
            return;
        }
        if (headers.ContainsKey("Expect"))
            await stream.WriteAsync("HTTP/1.1 100 Continue\r\n\r\n"u8.ToArray(), _end.Token);
        int length = int.Parse(headers.GetValueOrDefault("Content-Length", "0"), CultureInfo.InvariantCulture);
        char[] body = new char[Math.Min(length, MostBodyBytes)];
        if (length > 0)
            await reader.ReadBlockAsync(body, _end.Token);
        if (length > MostBodyBytes)
            return;
        request = request with { Body = new string(body) };
        Requests.Enqueue(request);
        string response = _respond(request);
        await stream.WriteAsync(Encoding.Latin1.GetBytes(response.Replace(Hang, "", StringComparison.Ordinal)), _end.Token);
        if (response.EndsWith(Hang, StringComparison.Ordinal))
            await Task.Delay(Timeout.Infinite, _end.Token);
    }
}
