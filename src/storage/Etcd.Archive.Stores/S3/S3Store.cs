using System.Net;
using System.Net.Http.Headers;
using System.Runtime.InteropServices;
using System.Security.Cryptography;
using Amazon.S3;
using Amazon.S3.Model;
using Etcd.Archive.Stores.Buckets;
using Etcd.Cryptography;

namespace Etcd.Archive.Stores.S3;

/// <summary>An archive in S3. It writes and reads with five requests, in the forms that compatible stores accept too.</summary>
internal sealed class S3Store(BucketPlace place) : BucketStore<AmazonS3Client>(place)
{
    private const string CreatorHeader = "x-amz-meta-creator";

    private readonly S3Connection _connection = new(place.Clock);
    private readonly string _bucket = place.Bucket;
    private volatile bool _hasVersions;

    public override IObjectVersions? Versions => _hasVersions ? new S3Versions(this, _bucket, Place.Prefix) : null;

    protected override BucketErrors Errors => new S3Errors(Url, _bucket, _connection.Endpoint, _connection.Region);

    public override void Dispose() => _connection.Dispose();

    protected override Task<AmazonS3Client> LogInAsync() => _connection.ClientAsync();

    protected override bool IsTransient(Exception error) =>
        error is HttpRequestException || BucketErrors.Find<IOException>(error) is not null || S3Errors.IsBusy(error);

    protected override TimeSpan? RetryAfter(Exception error) =>
        S3Errors.IsBusy(error) ? BucketHttp.ParseRetryAfter(S3Errors.HeaderOf(error, "Retry-After"), Place.Clock) : null;

    protected override async Task<bool> TryPutAsync(
        AmazonS3Client client, string key, ReadOnlyMemory<byte> content, string creator, CancellationToken limit)
    {
        ArraySegment<byte> bytes = MemoryMarshal.TryGetArray(content, out ArraySegment<byte> array) ? array : content.ToArray();
        var request = new PutObjectRequest
        {
            BucketName = _bucket,
            Key = key,
            IfNoneMatch = "*",
            ContentType = "application/octet-stream",
            InputStream = new MemoryStream(bytes.Array ?? [], bytes.Offset, bytes.Count, writable: false),
            UseChunkEncoding = false,
            DisableDefaultChecksumValidation = true,
            // Buckets with object lock demand it.
            MD5Digest = Convert.ToBase64String(Digest.Md5(content.Span)),
        };
        request.Metadata[CreatorHeader] = creator;
        // The signer would read the stream through a small buffer.
        request.Headers["X-Amz-Content-SHA256"] = Convert.ToHexStringLower(SHA256.HashData(content.Span));
        try
        {
            NoteVersion((await client.PutObjectAsync(request, limit).ConfigureAwait(false)).VersionId);
            return true;
        }
        catch (AmazonS3Exception error) when (error.StatusCode == HttpStatusCode.PreconditionFailed || S3Errors.IsLocked(error))
        {
            return false;
        }
    }

    protected override async Task<string?> CreatorOfAsync(AmazonS3Client client, string key, CancellationToken limit)
    {
        try
        {
            return (await client.GetObjectMetadataAsync(_bucket, key, limit).ConfigureAwait(false)).Metadata[CreatorHeader];
        }
        catch (AmazonS3Exception error) when (error.StatusCode == HttpStatusCode.NotFound)
        {
            return null;
        }
    }

    protected override async Task<byte[]?> GetAsync(AmazonS3Client client, string key, Download download, CancellationToken limit)
    {
        // With a range the SDK does not compare the body's MD5 with the ETag, which not every store computes that way.
        var request = new GetObjectRequest { BucketName = _bucket, Key = key, ByteRange = new ByteRange(download.First, download.Last) };
        try
        {
            using GetObjectResponse response = await client.GetObjectAsync(request, limit).ConfigureAwait(false);
            NoteVersion(response.VersionId);
            _ = ContentRangeHeaderValue.TryParse(response.ContentRange, out ContentRangeHeaderValue? range);
            return await download.ReadAsync(response.ResponseStream, response.ContentLength, range, limit).ConfigureAwait(false);
        }
        catch (AmazonS3Exception error) when (error.ErrorCode == "NoSuchKey")
        {
            return null;
        }
        catch (AmazonS3Exception error) when (error.StatusCode == HttpStatusCode.RequestedRangeNotSatisfiable)
        {
            return download.Received.ToArray();
        }
    }

    protected override async Task<Page<string>> ListPageAsync(AmazonS3Client client, string start, string? marker, CancellationToken limit)
    {
        var request = new ListObjectsV2Request { BucketName = _bucket, Prefix = start, Delimiter = "/", ContinuationToken = marker };
        ListObjectsV2Response page = await client.ListObjectsV2Async(request, limit).ConfigureAwait(false);
        string? next = page switch
        {
            { IsTruncated: false } => null,
            { IsTruncated: true, NextContinuationToken.Length: > 0 } => page.NextContinuationToken,
            // The SDK takes any web page for an empty listing, and that would look like an archive without history.
            _ => throw Errors.IsOtherService(),
        };
        return new([.. (page.S3Objects ?? []).Select(static one => one.Key), .. page.CommonPrefixes ?? []], next);
    }

    protected override async Task<bool> DeleteOneAsync(AmazonS3Client client, string key, CancellationToken limit)
    {
        try
        {
            await client.DeleteObjectAsync(_bucket, key, limit).ConfigureAwait(false);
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
}
