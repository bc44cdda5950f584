using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using static Etcd.TestKit.Fakes.ScriptedHttpServer;

namespace Etcd.TestKit.Fakes;

/// <summary>The bucket "archive" of Google Cloud Storage and a metadata server, written from the reference of the JSON API.</summary>
public sealed class GoogleMock : IDisposable
{
    /// <summary>Google's pages have up to 1,000 entries, and may have fewer.</summary>
    private const int PageLength = 2;

    private readonly SortedDictionary<string, (JsonNode Fields, string Content)> _objects = new(StringComparer.Ordinal);

    public GoogleMock() => Server = new ScriptedHttpServer(Respond) { MostBodyBytes = int.MaxValue };

    public ScriptedHttpServer Server { get; }

    public static string Json(object body, int status = 200) => Response(status, JsonSerializer.Serialize(body));

    public static string Rejection(int status, string reason, string message = "") =>
        Json(new { error = new { code = status, message, errors = new[] { new { domain = "global", reason, message } } } }, status);

    public void Dispose() => Server.Dispose();

    private static string Download(string content, string range)
    {
        int last = int.Parse(range["bytes=0-".Length..], CultureInfo.InvariantCulture);
        return content.Length == 0 ? Response(416) : Response(206, content[..Math.Min(last + 1, content.Length)]);
    }

    private string Respond(Request request)
    {
        if (request.Path == "/computeMetadata/v1/instance/service-accounts/default/token")
        {
            return request.Headers.GetValueOrDefault("Metadata-Flavor") == "Google"
                ? Json(new { access_token = "granted", expires_in = 3599, token_type = "Bearer" })
                : Response(403);
        }
        if (request.Authorization != "Bearer granted")
            return Rejection(401, "authError");
        lock (_objects)
        {
            return (request.Method, request.Path.Split('/')[1..]) switch
            {
                ("POST", ["upload", "storage", "v1", "b", "archive", "o"]) => Insert(request),
                ("GET", ["storage", "v1", "b", "archive", "o"]) => List(request),
                ("GET" or "DELETE", ["storage", "v1", "b", "archive", "o", var name]) => Access(request, Uri.UnescapeDataString(name)),
                _ => Rejection(404, "notFound", "The specified bucket does not exist."),
            };
        }
    }

    private string Insert(Request request)
    {
        if (request.Query["uploadType"] != "multipart"
            || request.Headers["Content-Type"].Split("; boundary=") is not ["multipart/related", var boundary]
            || ("\r\n" + request.Body).Split($"\r\n--{boundary.Trim('"')}") is not ["", var first, var second, "--\r\n"])
        {
            return Rejection(400, "badRequest");
        }
        JsonNode fields = JsonNode.Parse(first.Split("\r\n\r\n", 2)[1])!;
        string name = (string)fields["name"]!, content = second.Split("\r\n\r\n", 2)[1];
        if ((string?)fields["md5Hash"] != Convert.ToBase64String(MD5.HashData(Encoding.Latin1.GetBytes(content))))
            return Rejection(400, "invalid");
        if (request.Query["ifGenerationMatch"] == "0" && _objects.ContainsKey(name))
            return Rejection(412, "conditionNotMet");
        _objects[name] = (fields, content);
        return Json(fields);
    }

    private string Access(Request request, string name)
    {
        if (!_objects.TryGetValue(name, out (JsonNode Fields, string Content) found))
            return Rejection(404, "notFound", $"No such object: archive/{name}");
        if (request.Method == "GET")
            return request.Query["alt"] == "media" ? Download(found.Content, request.Headers["Range"]) : Json(found.Fields);
        _objects.Remove(name);
        return Response(204);
    }

    private string List(Request request)
    {
        string prefix = request.Query["prefix"] ?? "";
        string[] rest =
        [
            .. _objects.Keys.Where(key => key.StartsWith(prefix, StringComparison.Ordinal))
                .Select(key => request.Query["delimiter"] == "/" && key.IndexOf('/', prefix.Length) is >= 0 and var at ? key[..++at] : key)
                .Distinct().Where(key => string.CompareOrdinal(key, request.Query["pageToken"]) >= 0),
        ];
        var page = new Dictionary<string, object> { ["kind"] = "storage#objects" };
        foreach (IGrouping<bool, string> keys in rest.Take(PageLength).GroupBy(_objects.ContainsKey))
            page[keys.Key ? "items" : "prefixes"] = keys.Key ? keys.Select(key => _objects[key].Fields).ToArray() : keys.ToArray();
        if (rest.Length > PageLength)
            page["nextPageToken"] = rest[PageLength];
        return Json(page.Where(each => request.Query["fields"]?.Split(',', '(').Contains(each.Key) != false).ToDictionary());
    }
}
