using System.Net.Http.Headers;
using System.Security.Authentication;
using Etcd.Certificates.Verifying;
using Etcd.Networking.Dialling;

namespace Etcd.Archive.Stores.Buckets;

/// <summary>The use of HTTP that is the same for all clouds.</summary>
internal static class BucketHttp
{
    /// <param name="trusted">Null for the CAs of this machine.</param>
    public static SocketsHttpHandler NewHandler(CertificatePool? trusted)
    {
        SocketsHttpHandler handler = OutgoingHttp.NewHandler(ServerCertificateCheck.By(trusted, acceptsCommonName: true));
        handler.PooledConnectionLifetime = TimeSpan.FromMinutes(5); // The addresses behind a bucket's name change.
        return handler;
    }

    /// <param name="setting">The name of the setting that has the path.</param>
    /// <returns>Null if there is no path.</returns>
    public static CertificatePool? ReadCas(string setting, string? path)
    {
        try
        {
            return path is null ? null : OutgoingHttp.ReadCas(path);
        }
        catch (AuthenticationException error)
        {
            throw BucketErrors.Unavailable(
                $"cannot use {setting}={path}: {error.Message}", "name a PEM file with the certificate of the server's CA");
        }
    }

    /// <summary>Parses a server's URL, which messages will show. The error does not repeat it, because it may have a secret.</summary>
    public static Uri ParseEndpoint(string setting, string text, string example) =>
        Uri.TryCreate(text, UriKind.Absolute, out Uri? url) && url is { Scheme: "http" or "https", Query: "", Fragment: "" }
            && !text.Contains('@', StringComparison.Ordinal)
            ? url
            : throw BucketErrors.Unavailable(
                $"{setting} is not an http:// or https:// URL without user name, password and query", $"write it like {setting}={example}");

    /// <summary>Reads a <c>Retry-After</c> header, which has seconds or a date. It is zero if there is no valid one.</summary>
    public static TimeSpan ParseRetryAfter(string? text, TimeProvider clock) =>
        RetryConditionHeaderValue.TryParse(text, out RetryConditionHeaderValue? value)
        && (value.Delta ?? (value.Date - clock.GetUtcNow())) is { Ticks: > 0 } pause
            ? pause
            : TimeSpan.Zero;
}
