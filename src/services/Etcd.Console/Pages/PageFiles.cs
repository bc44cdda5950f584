using System.Collections.Frozen;
using System.IO.Compression;
using System.Reflection;
using System.Text;
using Microsoft.AspNetCore.Http;

namespace Etcd.Console.Pages;

/// <summary>The page's files, which are in the program itself, compressed.</summary>
internal static class PageFiles
{
    private const string Prefix = "console/", Index = "index.html";

    /// <summary>Nothing from elsewhere, no script within the page, no page around it: what is in a key cannot become code.</summary>
    internal const string Policy =
        "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' data:; connect-src 'self'; manifest-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'";

    private static readonly Assembly s_program = typeof(PageFiles).Assembly;

    private static readonly FrozenDictionary<string, byte[]> s_files = s_program.GetManifestResourceNames()
        .Where(static name => name.StartsWith(Prefix, StringComparison.Ordinal))
        .ToFrozenDictionary(static name => name[Prefix.Length..].Replace('\\', '/'), Read, StringComparer.Ordinal);

    /// <summary>False if the program was built without npm.</summary>
    public static bool ArePresent => s_files.ContainsKey(Index);

    /// <summary>Bytes of all files as they are sent.</summary>
    internal static long TotalBytes => s_files.Values.Sum(static file => (long)file.Length);

    public static Task HandleAsync(HttpContext context, string path)
    {
        IHeaderDictionary headers = context.Response.Headers;
        headers.ContentSecurityPolicy = Policy;
        headers.XContentTypeOptions = "nosniff";
        headers["Referrer-Policy"] = "no-referrer";
        headers["Cross-Origin-Opener-Policy"] = "same-origin";
        if (!ArePresent)
            return AnswerAsync(context, "text/plain; charset=utf-8", Encoding.UTF8.GetBytes("This etcd was built without its console. `./dev page` makes it; that needs npm.\n"), StatusCodes.Status404NotFound);
        // Names of assets have a hash of their contents. All other paths are the page's own addresses, such as /console/keys.
        bool isAsset = path.StartsWith("assets/", StringComparison.Ordinal);
        if (!s_files.TryGetValue(path, out byte[]? file))
        {
            if (isAsset)
                return AnswerAsync(context, "text/plain; charset=utf-8", "404 page not found\n"u8.ToArray(), StatusCodes.Status404NotFound);
            (path, file) = (Index, s_files[Index]);
        }
        headers.CacheControl = isAsset ? "public, max-age=31536000, immutable" : "no-cache";
        headers.Vary = "Accept-Encoding";
        if (context.Request.Headers.AcceptEncoding.ToString().Contains("gzip", StringComparison.OrdinalIgnoreCase))
            headers.ContentEncoding = "gzip";
        else
            file = Unpack(file);
        return AnswerAsync(context, TypeOf(path), file, StatusCodes.Status200OK);
    }

    private static Task AnswerAsync(HttpContext context, string contentType, byte[] body, int status)
    {
        context.Response.StatusCode = status;
        context.Response.ContentType = contentType;
        context.Response.ContentLength = body.Length;
        return HttpMethods.IsHead(context.Request.Method) ? Task.CompletedTask : context.Response.Body.WriteAsync(body, 0, body.Length, context.RequestAborted);
    }

    private static string TypeOf(string path) => Path.GetExtension(path) switch
    {
        ".html" => "text/html; charset=utf-8",
        ".js" => "text/javascript; charset=utf-8",
        ".css" => "text/css; charset=utf-8",
        ".svg" => "image/svg+xml",
        _ => "application/octet-stream",
    };

    private static byte[] Read(string name)
    {
        using Stream resource = s_program.GetManifestResourceStream(name)!;
        byte[] file = new byte[resource.Length];
        resource.ReadExactly(file);
        return file;
    }

    private static byte[] Unpack(byte[] file)
    {
        using var unpacked = new MemoryStream();
        using var packed = new GZipStream(new MemoryStream(file), CompressionMode.Decompress);
        packed.CopyTo(unpacked);
        return unpacked.ToArray();
    }
}
