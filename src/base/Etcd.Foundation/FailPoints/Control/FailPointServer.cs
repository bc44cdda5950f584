using System.Net;
using System.Text;

namespace Etcd.Foundation.FailPoints.Control;

/// <summary>The control port of the fail points: gofail's HTTP protocol.</summary>
/// <remarks>No fail point fires until a request's answer has been sent, so testers get the answer even if what they set ends
/// the process.</remarks>
internal sealed class FailPointServer : IDisposable
{
    private readonly FailPointTable _table;
    private readonly HttpListener _listener = new();

    private FailPointServer(FailPointTable table, string address)
    {
        _table = table;
        _listener.Prefixes.Add($"http://{(address.StartsWith(':') ? "+" + address : address)}/");
        _listener.Start();
        new Thread(Serve) { Name = "failpoints", IsBackground = true }.Start();
    }

    public static FailPointServer Start(FailPointTable table, string address) => new(table, address);

    public static void StartIfAsked(FailPointTable table)
    {
        if (Environment.GetEnvironmentVariable("GOFAIL_FAILPOINTS") is { Length: > 0 } points
            && (ReadAssignments(points) is not { } parsed || table.Set(parsed) is not null))
        {
            Console.Error.WriteLine($"fail to set failpoint: GOFAIL_FAILPOINTS={points}");
        }
        if (Environment.GetEnvironmentVariable("GOFAIL_HTTP") is { Length: > 0 } address)
            Start(table, address);
    }

    public void Dispose() => _listener.Close();

    private void Serve()
    {
        while (_listener.IsListening)
        {
            try
            {
                HttpListenerContext context = _listener.GetContext();
                lock (_table.Quiet)
                    Handle(context);
            }
            catch (Exception gone) when (gone is HttpListenerException or ObjectDisposedException or InvalidOperationException or IOException)
            {
                // The tester left, or the listener was closed: the loop's condition tells which.
            }
        }
    }

    private void Handle(HttpListenerContext context)
    {
        string name = context.Request.Url!.AbsolutePath[1..];
        switch (context.Request.HttpMethod)
        {
            case "GET" when name.Length == 0:
                Answer(context, HttpStatusCode.OK, string.Concat(_table.Names.Order(StringComparer.Ordinal).Select(n => $"{n}={_table.Find(n)}\n")));
                break;
            case "GET":
                string? term = _table.Find(name);
                Answer(context, term is null ? HttpStatusCode.NotFound : HttpStatusCode.OK, (term ?? "failed to GET: failpoint: failpoint does not exist") + "\n");
                break;
            case "PUT":
                string body = new StreamReader(context.Request.InputStream, Encoding.UTF8).ReadToEnd();
                IReadOnlyList<(string, string)>? points = name == "failpoints" ? ReadAssignments(body) : [(name, body)];
                Confirm(context, "fail to set failpoint: ", points is null ? $"failpoint: could not parse \"{body}\"" : _table.Set(points));
                break;
            case "DELETE":
                Confirm(context, "failed to delete failpoint ", _table.Clear(name));
                break;
            default:
                context.Response.Headers["Allow"] = "DELETE, GET, PUT";
                Answer(context, HttpStatusCode.MethodNotAllowed, "Method not allowed\n");
                break;
        }
    }

    /// <returns>Null if a part is not <c>name=term</c>.</returns>
    private static IReadOnlyList<(string Name, string Term)>? ReadAssignments(string text)
    {
        var points = new List<(string, string)>();
        foreach (string part in text.Trim().Split(';', StringSplitOptions.RemoveEmptyEntries))
        {
            if (part.Split('=', 2) is not [var name, var term])
                return null;
            points.Add((name.Trim(), term));
        }
        return points;
    }

    private static void Confirm(HttpListenerContext context, string problem, string? refusal) =>
        Answer(context, refusal is null ? HttpStatusCode.NoContent : HttpStatusCode.BadRequest, refusal is null ? "" : problem + refusal + "\n");

    private static void Answer(HttpListenerContext context, HttpStatusCode status, string body)
    {
        context.Response.StatusCode = (int)status;
        context.Response.ContentType = "text/plain; charset=utf-8";
        context.Response.Close(Encoding.UTF8.GetBytes(body), willBlock: true);
    }
}
