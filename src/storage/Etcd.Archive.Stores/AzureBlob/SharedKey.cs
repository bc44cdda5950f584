using System.Globalization;
using System.Net.Http.Headers;
using System.Security.Cryptography;
using System.Text;

namespace Etcd.Archive.Stores.AzureBlob;

/// <summary>Signs a request with a storage account's key, by the scheme that Azure calls Shared Key.</summary>
internal static class SharedKey
{
    public static void Sign(HttpRequestMessage request, string account, byte[] key)
    {
        HttpContentHeaders? content = request.Content?.Headers;
        Uri url = request.RequestUri!;
        string?[] lines =
        [
            request.Method.Method,
            "", "", // Content-Encoding and Content-Language are not sent.
            content?.ContentLength is long length and > 0 ? length.ToString(CultureInfo.InvariantCulture) : "",
            Convert.ToBase64String(content?.ContentMD5 ?? []),
            "", "", "", "", // Content-Type, Date, If-Modified-Since and If-Match are not sent.
            request.Headers.IfNoneMatch.FirstOrDefault()?.Tag,
            "", "", // If-Unmodified-Since and Range are not sent.
            .. request.Headers.Where(static header => header.Key.StartsWith("x-ms-", StringComparison.Ordinal))
                .OrderBy(static header => header.Key, StringComparer.Ordinal)
                .Select(static header => $"{header.Key}:{header.Value.Single()}"),
            $"/{account}{url.AbsolutePath}",
            .. url.Query.TrimStart('?').Split('&', StringSplitOptions.RemoveEmptyEntries).Order(StringComparer.Ordinal)
                .Select(static pair => Uri.UnescapeDataString(pair.Replace('=', ':'))),
        ];
        byte[] signature = HMACSHA256.HashData(key, Encoding.UTF8.GetBytes(string.Join('\n', lines)));
        request.Headers.Authorization = new("SharedKey", $"{account}:{Convert.ToBase64String(signature)}");
    }
}
