using System.Security.Authentication;
using Etcd.Cryptography.Certificates;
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

    /// <param name="length">Zero or less if it is unknown: a proxy in between may drop it.</param>
    public static async Task<byte[]> ReadBodyAsync(Stream stream, long length, int mostBytes, CancellationToken limit)
    {
        const int FirstGuess = 64 * 1024;
        bool hasLength = length > 0;
        byte[] body = GC.AllocateUninitializedArray<byte>((int)Math.Min(hasLength ? length : FirstGuess, mostBytes));
        int read = 0;
        while (true)
        {
            Memory<byte> rest = body.AsMemory(read);
            read += await stream.ReadAtLeastAsync(rest, rest.Length, hasLength, limit).ConfigureAwait(false);
            if (read < body.Length)
                return body[..read];
            if (hasLength || read == mostBytes)
                return body;
            Array.Resize(ref body, (int)Math.Min(2L * read, mostBytes));
        }
    }
}
