using Amazon.S3;
using Amazon.S3.Model;

namespace Etcd.Archive.Stores.S3;

/// <summary>The noncurrent versions of an archive's objects, and the lifecycle rule that removes them.</summary>
/// <param name="prefix">Empty, or with a slash at its end.</param>
internal sealed class S3Versions(S3Store store, string bucket, string prefix) : IObjectVersions
{
    /// <summary>Without a rule for them, delete markers stay for ever, and come first in a listing.</summary>
    private const int MostPages = 50;

    public string Fix =>
        $$"""add this lifecycle rule to the bucket {{bucket}}: {"ID":"etcd-archive","Status":"Enabled","Filter":{"Prefix":"{{prefix}}"},"""
        + """ "NoncurrentVersionExpiration":{"NoncurrentDays":1},"Expiration":{"ExpiredObjectDeleteMarker":true}}""";

    public async Task<bool> DoExpireAsync(CancellationToken cancellationToken) =>
        await IsOffAsync(cancellationToken).ConfigureAwait(false)
        || (await CallAsync(ReadRulesAsync, cancellationToken).ConfigureAwait(false)).Exists(RemovesVersions);

    public async Task<string?> FindFirstDeletedAsync(string folder, CancellationToken cancellationToken)
    {
        if (await IsOffAsync(cancellationToken).ConfigureAwait(false))
            return null;
        var request = new ListVersionsRequest { BucketName = bucket, Prefix = $"{prefix}{ObjectName.Checked(folder)}/" };
        for (int pages = 0; pages < MostPages; pages++)
        {
            ListVersionsResponse page =
                await CallAsync((client, limit) => client.ListVersionsAsync(request, limit), cancellationToken).ConfigureAwait(false);
            if ((page.Versions ?? []).Where(static each => each.IsDeleteMarker != true)
                .MinBy(static each => each.Key, StringComparer.Ordinal) is { } first)
            {
                return first.IsLatest == true ? null : first.Key[prefix.Length..];
            }
            if (page.IsTruncated == false)
                return null;
            (request.KeyMarker, request.VersionIdMarker) = (page.NextKeyMarker, page.NextVersionIdMarker);
        }
        throw new ArchiveException(ArchiveError.Unavailable, $"{store.Url} has too many delete markers to list", Fix);
    }

    private async Task<T> CallAsync<T>(Func<AmazonS3Client, CancellationToken, Task<T>> request, CancellationToken cancellationToken)
    {
        try
        {
            return await store.CallAsync(request, cancellationToken).ConfigureAwait(false);
        }
        catch (ArchiveException failure)
        {
            throw new ArchiveException(
                failure.Error, failure.Message, $"allow s3:GetLifecycleConfiguration and s3:ListBucketVersions on the bucket; {Fix}");
        }
    }

    /// <summary>Some stores give each object a version, and keep none.</summary>
    private async Task<bool> IsOffAsync(CancellationToken cancellationToken)
    {
        try
        {
            GetBucketVersioningResponse response =
                await CallAsync((client, limit) => client.GetBucketVersioningAsync(bucket, limit), cancellationToken).ConfigureAwait(false);
            return response.VersioningConfig?.Status is not { } status || status == VersionStatus.Off;
        }
        catch (ArchiveException)
        {
            return false; // The member need not have this permission.
        }
    }

    private async Task<List<LifecycleRule>> ReadRulesAsync(AmazonS3Client client, CancellationToken limit)
    {
        try
        {
            return (await client.GetLifecycleConfigurationAsync(bucket, limit).ConfigureAwait(false)).Configuration?.Rules ?? [];
        }
        catch (AmazonS3Exception error) when (error.ErrorCode == "NoSuchLifecycleConfiguration")
        {
            return [];
        }
    }

    // Each object has one version, so a rule that keeps some newer ones removes none. A filter by tag or size misses some.
    private bool RemovesVersions(LifecycleRule rule)
    {
#pragma warning disable CS0618 // Stores still return the prefix outside a filter.
        string? covered = rule.Filter switch
        {
            null => rule.Prefix ?? "",
            { LifecycleFilterPredicate: LifecyclePrefixPredicate only } => only.Prefix ?? "",
            { LifecycleFilterPredicate: null, And: null, Tag: null, ObjectSizeGreaterThan: null, ObjectSizeLessThan: null } filter =>
                filter.Prefix ?? rule.Prefix ?? "",
            _ => null,
        };
#pragma warning restore CS0618
        return rule.Status == LifecycleRuleStatus.Enabled && rule.NoncurrentVersionExpiration is { NewerNoncurrentVersions: null or 0 }
            && covered is not null && $"{prefix}timeline-".StartsWith(covered, StringComparison.Ordinal);
    }
}
