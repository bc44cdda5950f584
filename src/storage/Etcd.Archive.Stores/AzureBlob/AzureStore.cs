using System.Globalization;
using System.Net;
using System.Net.Http.Headers;
using System.Xml;
using System.Xml.Linq;
using Etcd.Archive.Stores.Buckets;
using Etcd.Archive.Stores.Rest;
using Etcd.Cryptography;

namespace Etcd.Archive.Stores.AzureBlob;

/// <summary>An archive in a container of Azure Blob Storage. Each object is a block blob that one request uploads.</summary>
internal sealed class AzureStore(BucketPlace place) : RestStore(place, AzureAccount.CaVariable)
{
    private const string ApiVersion = "2021-08-06", CreatorHeader = "x-ms-meta-creator";

    private AzureAccount? _account;
    private volatile bool _hasVersions;

    public override IObjectVersions? Versions => _hasVersions ? new ListedVersions(this, VersionsFix) : null;

    protected override BucketErrors Errors => new AzureErrors(Place, _account);

    /// <summary>Azure counts a version's age from the object's creation, and not from its deletion.</summary>
    private string VersionsFix(TimeSpan lifetime) =>
        """add this lifecycle rule to the storage account: {"name":"etcdArchive","enabled":true,"type":"Lifecycle","definition":"""
        + $$"""{"filters":{"blobTypes":["blockBlob"],"prefixMatch":["{{Place.Bucket}}/{{Place.Prefix}}"]},"""
        + $$""" "actions":{"version":{"delete":{"daysAfterCreationGreaterThan":{{(int)Math.Ceiling(lifetime.TotalDays) + 1}}""" + "}}}}}";

    protected override Task<AccessToken> FetchTokenAsync(TokenService service) =>
        (_account ??= AzureAccount.Read()).SecretName is null ? AzureIdentity.FetchAsync(service) : Task.FromResult(AccessToken.None);

    protected override string? ErrorCodeOf(Reply reply) => reply.Header("x-ms-error-code");

    protected override bool RejectsCredentials(HttpStatusCode status, string? code) =>
        base.RejectsCredentials(status, code) || code == "AuthenticationFailed";

    protected override async Task<bool> TryPutAsync(
        AccessToken token, string key, ReadOnlyMemory<byte> content, string creator, CancellationToken limit)
    {
        using HttpRequestMessage request = NewRequest(HttpMethod.Put, PathOf(key));
        request.Content = new ReadOnlyMemoryContent(content) { Headers = { ContentMD5 = Digest.Md5(content.Span) } };
        request.Headers.IfNoneMatch.Add(EntityTagHeaderValue.Any);
        request.Headers.Add("x-ms-blob-type", "BlockBlob");
        request.Headers.Add(CreatorHeader, creator);
        try
        {
            Reply reply = await SignAndSendAsync(request, token, MostDocumentBytes, limit);
            return reply.Status == HttpStatusCode.Created ? true : throw Errors.IsOtherService();
        }
        // Other conflicts, such as a container that is being deleted, do not mean that the name is taken.
        catch (RejectionException error) when (error.Code is "BlobAlreadyExists" or "ConditionNotMet" || AzureErrors.IsImmutable(error))
        {
            return false;
        }
    }

    protected override async Task<string?> CreatorOfAsync(AccessToken token, string key, CancellationToken limit)
    {
        using HttpRequestMessage request = NewRequest(HttpMethod.Head, PathOf(key));
        return (await SendUnlessMissingAsync(request, token, MostDocumentBytes, limit))?.Header(CreatorHeader);
    }

    protected override async Task<byte[]?> GetAsync(AccessToken token, string key, Download download, CancellationToken limit)
    {
        using HttpRequestMessage request = NewRequest(HttpMethod.Get, PathOf(key));
        request.Headers.Add("x-ms-range", $"bytes={download.First}-{download.Last}");
        request.Options.Set(Reply.Resumes, download);
        try
        {
            return (await SendUnlessMissingAsync(request, token, download.Last + 1, limit))?.Body;
        }
        catch (RejectionException error) when (error.Status == HttpStatusCode.RequestedRangeNotSatisfiable)
        {
            return download.Received.ToArray();
        }
    }

    protected override async Task<bool> DeleteOneAsync(AccessToken token, string key, CancellationToken limit)
    {
        using HttpRequestMessage request = NewRequest(HttpMethod.Delete, PathOf(key));
        return await SendUnlessMissingAsync(request, token, MostDocumentBytes, limit) is not null;
    }

    protected override Task<Page<string>> ListPageAsync(AccessToken token, string start, string? marker, CancellationToken limit) =>
        ListBlobsAsync(token, Query(("delimiter", "/"), ("prefix", start), ("marker", marker)), NameOf, limit);

    protected override Task<Page<ObjectVersion>> ListVersionsPageAsync(
        AccessToken token, string start, string? marker, CancellationToken limit) =>
        ListBlobsAsync(
            token, Query(("include", "versions"), ("maxresults", "100"), ("prefix", start), ("marker", marker)), VersionOf, limit);

    private static string PathOf(string key) => string.Concat(key.Split('/').Select(static part => "/" + Uri.EscapeDataString(part)));

    private string NameOf(XElement entry) => entry.Element("Name")?.Value ?? throw Errors.IsOtherService();

    /// <summary>A blob that was written before versioning was turned on has no version until it is deleted.</summary>
    private ObjectVersion VersionOf(XElement blob) => new(
        NameOf(blob), IsDeleted: blob.Element("VersionId") is { Value.Length: > 0 } && blob.Element("IsCurrentVersion")?.Value != "true",
        blob.Element("Properties")?.Element("Creation-Time")?.Value);

    private async Task<Page<T>> ListBlobsAsync<T>(AccessToken token, string query, Func<XElement, T> read, CancellationToken limit)
    {
        using HttpRequestMessage request = NewRequest(HttpMethod.Get, $"?restype=container&comp=list&{query}");
        using var reader = XmlReader.Create(new MemoryStream((await SignAndSendAsync(request, token, MostDocumentBytes, limit)).Body));
        var listing = XElement.Load(reader);
        XElement entries = listing.Element("Blobs") ?? throw Errors.IsOtherService();
        return new([.. entries.Elements().Select(read)], listing.Element("NextMarker")?.Value);
    }

    /// <param name="target">The path or query after the container's name.</param>
    private HttpRequestMessage NewRequest(HttpMethod method, string target)
    {
        string sas = _account!.Sas is null ? "" : (target.StartsWith('?') ? "&" : "?") + _account.Sas;
        return new HttpRequestMessage(method, $"{_account.Endpoint}/{Place.Bucket}{target}{sas}");
    }

    private async Task<Reply?> SendUnlessMissingAsync(HttpRequestMessage request, AccessToken token, int mostBytes, CancellationToken limit)
    {
        try
        {
            return await SignAndSendAsync(request, token, mostBytes, limit);
        }
        catch (RejectionException error) when (error.Code == "BlobNotFound")
        {
            return null;
        }
    }

    private async Task<Reply> SignAndSendAsync(HttpRequestMessage request, AccessToken token, int mostBytes, CancellationToken limit)
    {
        request.Headers.Add("x-ms-version", ApiVersion);
        request.Headers.Add("x-ms-date", Place.Clock.GetUtcNow().ToString("R", CultureInfo.InvariantCulture));
        if (_account is { Name: { } name, Key: { } key })
            SharedKey.Sign(request, name, key);
        Reply reply = await SendAsync(request, token, mostBytes, limit);
        if (reply.Header("x-ms-version-id") is not null)
            _hasVersions = true;
        return reply;
    }
}
