using System.Net;
using System.Runtime.InteropServices;
using System.Security.Cryptography;
using Amazon.S3;
using Amazon.S3.Model;

namespace Etcd.Archive.Stores.Buckets;

/// <summary>An archive in S3. It writes and reads with five requests, in the forms that compatible stores accept too.</summary>
/// <param name="prefix">Empty, or with a slash at its end.</param>
internal sealed class BucketStore(string url, string bucket, string prefix, TimeSpan timeLimit) : IObjectStore
{
    /// <summary>It stays in the bucket, so a later probe is one request, and probes of several members cannot disturb each other.</summary>
    internal const string ProbeName = ".conditional-create";

    private const string CreatorHeader = "x-amz-meta-creator";
    private const int MostAttempts = 3, DeletedAtOnce = 8;

    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(50);

    private readonly BucketConnection _connection = new();
    private volatile bool _honoursConditions, _hasVersions;

    public string Url => url;

    public IObjectVersions? Versions => _hasVersions ? new BucketVersions(this, bucket, prefix) : null;

    private BucketErrors Errors => new(url, bucket, _connection.Endpoint, _connection.Region);

    public async Task<bool> CreateAsync(string name, ReadOnlyMemory<byte> content, CancellationToken cancellationToken)
    {
        string key = KeyOf(name);
        if (!_honoursConditions)
            await ProbeAsync(cancellationToken).ConfigureAwait(false);
        string creator = Guid.NewGuid().ToString("N");
        // A request whose response is lost is sent again, also by the SDK and by HttpClient, and then finds the name taken by itself.
        return await PutAsync(key, content, creator, cancellationToken).ConfigureAwait(false)
            || await CallAsync((client, limit) => CreatorOfAsync(client, key, limit), cancellationToken).ConfigureAwait(false) == creator;
    }

    public Task<byte[]?> ReadAsync(string name, int mostBytes, CancellationToken cancellationToken) =>
        CallAsync((client, limit) => GetAsync(client, KeyOf(name), mostBytes, limit), cancellationToken);

    public async Task<IReadOnlyList<string>> ListAsync(string folder, CancellationToken cancellationToken)
    {
        string start = folder.Length == 0 ? prefix : KeyOf(folder) + "/";
        // Stores differ in their order.
        var names = new SortedSet<string>(StringComparer.Ordinal);
        string? next = null;
        do
        {
            var request = new ListObjectsV2Request { BucketName = bucket, Prefix = start, Delimiter = "/", ContinuationToken = next };
            ListObjectsV2Response page = await CallAsync((client, limit) => ListPageAsync(client, request, limit), cancellationToken)
                .ConfigureAwait(false);
            names.UnionWith((page.S3Objects ?? []).Select(static one => one.Key).Concat(page.CommonPrefixes ?? [])
                .Where(key => key.StartsWith(start, StringComparison.Ordinal))
                .Select(key => key[start.Length..].TrimEnd('/'))
                .Where(static name => name.Length > 0 && name[0] != '.'));
            next = page.IsTruncated == true ? page.NextContinuationToken : null;
        }
        while (next is not null);
        return [.. names];
    }

    /// <remarks>One by one: stores disagree about the checksum that a request for many needs, and some lack that request.</remarks>
    public Task DeleteAsync(IReadOnlyList<string> names, CancellationToken cancellationToken) => Parallel.ForEachAsync(
        names,
        new ParallelOptions { MaxDegreeOfParallelism = DeletedAtOnce, CancellationToken = cancellationToken },
        (name, token) => new ValueTask(CallAsync((client, limit) => DeleteOneAsync(client, KeyOf(name), limit), token)));

    public void Dispose() => _connection.Dispose();

    private static bool IsTransient(Exception error) => error is HttpRequestException or IOException or AmazonS3Exception
    {
        StatusCode: HttpStatusCode.Conflict or HttpStatusCode.TooManyRequests
            or (>= HttpStatusCode.InternalServerError and <= HttpStatusCode.GatewayTimeout and not HttpStatusCode.NotImplemented),
    };

    /// <summary>A store that ignores the condition would let two writers overwrite each other's segments.</summary>
    private async Task ProbeAsync(CancellationToken cancellationToken)
    {
        byte[] content = "etcd checks with this object that it cannot be created twice.\n"u8.ToArray();
        for (int attempt = 0; attempt < 2 && !_honoursConditions; attempt++)
        {
            if (!await PutAsync(prefix + ProbeName, content, "probe", cancellationToken).ConfigureAwait(false))
                _honoursConditions = true;
        }
        if (!_honoursConditions)
            throw Errors.LacksConditions();
    }

    private Task<bool> PutAsync(string key, ReadOnlyMemory<byte> content, string creator, CancellationToken cancellationToken) =>
        CallAsync((client, limit) => TryPutAsync(client, key, content, creator, limit), cancellationToken);

    /// <summary>Runs a request on the thread pool: signing hashes the whole content, and the SDK does not heed every token.</summary>
    internal async Task<T> CallAsync<T>(Func<AmazonS3Client, CancellationToken, Task<T>> request, CancellationToken cancellationToken)
    {
        using var source = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        source.CancelAfter(timeLimit);
        CancellationToken limit = source.Token;
        AmazonS3Client? client = null;
        try
        {
            client = await _connection.ClientAsync().WaitAsync(limit).ConfigureAwait(false);
            for (int attempt = 1; ; attempt++)
            {
                try
                {
                    return await Task.Run(() => request(client, limit), limit).WaitAsync(limit).ConfigureAwait(false);
                }
                catch (Exception error) when (attempt < MostAttempts && IsTransient(error))
                {
                    await Task.Delay(s_pause * attempt * attempt, limit).ConfigureAwait(false);
                }
            }
        }
        catch (Exception error) when (error is not ArchiveException)
        {
            cancellationToken.ThrowIfCancellationRequested();
            throw !limit.IsCancellationRequested ? Errors.Explain(error)
                : client is null ? CredentialErrors.TimedOut(timeLimit)
                : Errors.TimedOut(timeLimit);
        }
    }

    private async Task<bool> TryPutAsync(
        AmazonS3Client client, string key, ReadOnlyMemory<byte> content, string creator, CancellationToken limit)
    {
        ArraySegment<byte> bytes = MemoryMarshal.TryGetArray(content, out ArraySegment<byte> array) ? array : content.ToArray();
        var request = new PutObjectRequest
        {
            BucketName = bucket,
            Key = key,
            IfNoneMatch = "*",
            ContentType = "application/octet-stream",
            InputStream = new MemoryStream(bytes.Array ?? [], bytes.Offset, bytes.Count, writable: false),
            UseChunkEncoding = false,
            DisableDefaultChecksumValidation = true,
            // Buckets with object lock demand it.
            MD5Digest = Convert.ToBase64String(MD5.HashData(content.Span)),
        };
        request.Metadata[CreatorHeader] = creator;
        // The signer would read the stream through a small buffer.
        request.Headers["X-Amz-Content-SHA256"] = Convert.ToHexStringLower(SHA256.HashData(content.Span));
        try
        {
            NoteVersion((await client.PutObjectAsync(request, limit).ConfigureAwait(false)).VersionId);
            return true;
        }
        catch (AmazonS3Exception error) when (error.StatusCode == HttpStatusCode.PreconditionFailed)
        {
            return false;
        }
    }

    private async Task<string?> CreatorOfAsync(AmazonS3Client client, string key, CancellationToken limit)
    {
        try
        {
            return (await client.GetObjectMetadataAsync(bucket, key, limit).ConfigureAwait(false)).Metadata[CreatorHeader];
        }
        catch (AmazonS3Exception error) when (error.StatusCode == HttpStatusCode.NotFound)
        {
            return null;
        }
    }

    private async Task<byte[]?> GetAsync(AmazonS3Client client, string key, int mostBytes, CancellationToken limit)
    {
        // With a range the SDK does not compare the body's MD5 with the ETag, which not every store computes that way.
        var request = new GetObjectRequest { BucketName = bucket, Key = key, ByteRange = new ByteRange(0, Math.Max(mostBytes - 1, 0)) };
        try
        {
            using GetObjectResponse response = await client.GetObjectAsync(request, limit).ConfigureAwait(false);
            NoteVersion(response.VersionId);
            return await ReadBodyAsync(response, mostBytes, limit).ConfigureAwait(false);
        }
        catch (AmazonS3Exception error) when (error.ErrorCode == "NoSuchKey")
        {
            return null;
        }
        catch (AmazonS3Exception error) when (error.StatusCode == HttpStatusCode.RequestedRangeNotSatisfiable)
        {
            return [];
        }
    }

    private static async Task<byte[]> ReadBodyAsync(GetObjectResponse response, int mostBytes, CancellationToken limit)
    {
        const int FirstGuess = 64 * 1024;
        // A proxy in between may drop the length.
        bool hasLength = response.ContentLength > 0;
        byte[] body = GC.AllocateUninitializedArray<byte>((int)Math.Min(hasLength ? response.ContentLength : FirstGuess, mostBytes));
        int read = 0;
        while (true)
        {
            Memory<byte> rest = body.AsMemory(read);
            read += await response.ResponseStream.ReadAtLeastAsync(rest, rest.Length, hasLength, limit).ConfigureAwait(false);
            if (read < body.Length)
                return body[..read];
            if (hasLength || read == mostBytes)
                return body;
            Array.Resize(ref body, (int)Math.Min(2L * read, mostBytes));
        }
    }

    private async Task<ListObjectsV2Response> ListPageAsync(AmazonS3Client client, ListObjectsV2Request request, CancellationToken limit)
    {
        ListObjectsV2Response page = await client.ListObjectsV2Async(request, limit).ConfigureAwait(false);
        // The SDK takes any web page for an empty listing, and that would look like an archive without history.
        bool isWhole = page.IsTruncated == false
            || (page.IsTruncated == true && page.NextContinuationToken is { Length: > 0 } next && next != request.ContinuationToken);
        return isWhole ? page : throw Errors.IsNotS3();
    }

    private async Task<bool> DeleteOneAsync(AmazonS3Client client, string key, CancellationToken limit)
    {
        try
        {
            await client.DeleteObjectAsync(bucket, key, limit).ConfigureAwait(false);
            return true;
        }
        catch (AmazonS3Exception error) when (error.ErrorCode == "NoSuchKey")
        {
            return false; // Google's store says so; S3 does not.
        }
    }

    private void NoteVersion(string? id)
    {
        if (!string.IsNullOrEmpty(id))
            _hasVersions = true;
    }

    private string KeyOf(string name) => prefix + ObjectName.Checked(name);
}
