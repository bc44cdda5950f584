using System.Net;
using System.Text;
using System.Text.Json;
using Etcd.Archive.Stores.Buckets;
using Etcd.Archive.Stores.Rest;
using Etcd.Cryptography;
using static Etcd.Archive.Stores.Rest.CloudSettings;

namespace Etcd.Archive.Stores.GoogleCloud;

/// <summary>An archive in Google Cloud Storage, through its JSON API.</summary>
internal sealed class GoogleStore(BucketPlace place) : RestStore(place, CaVariable)
{
    public const string CaVariable = "CLOUDSDK_CORE_CUSTOM_CA_CERTS_FILE";
    public const string EndpointVariable = "CLOUDSDK_API_ENDPOINT_OVERRIDES_STORAGE", EmulatorVariable = "STORAGE_EMULATOR_HOST";

    private const string UsualServer = "https://storage.googleapis.com", ApiPath = "/storage/v1";

    /// <summary>Our own error code. Google's is the same for a missing object and a missing bucket.</summary>
    private const string NoSuchObject = "noSuchObject";

    private string _server = UsualServer;

    /// <summary>Never null, because no response shows whether the bucket has versioning.</summary>
    public override IObjectVersions Versions => new ListedVersions(
        this,
        _ => $"add this lifecycle rule to the bucket {Place.Bucket}: "
            + """{"action":{"type":"Delete"},"condition":{"daysSinceNoncurrentTime":1"""
            + (Place.Prefix.Length > 0 ? $""","matchesPrefix":["{Place.Prefix}"]""" : "") + "}}");

    protected override BucketErrors Errors => new GoogleErrors(Place, _server);

    private string ObjectsPath => $"{ApiPath}/b/{Place.Bucket}/o";

    protected override Task<AccessToken> FetchTokenAsync(TokenService service)
    {
        // Google's libraries send no credentials to an emulator either.
        if (Variable(EmulatorVariable) is { } emulator)
        {
            _server = ParseServer(EmulatorVariable, emulator.Contains("://", StringComparison.Ordinal) ? emulator : $"http://{emulator}");
            return Task.FromResult(AccessToken.None);
        }
        _server = ParseServer(EndpointVariable, Variable(EndpointVariable) ?? UsualServer);
        return GoogleIdentity.FetchAsync(service, Place.Clock.GetUtcNow());
    }

    protected override string? ErrorCodeOf(Reply reply) =>
        reply.Status == HttpStatusCode.NotFound && reply.Body.AsSpan().IndexOf("No such object"u8) >= 0
            ? NoSuchObject
            : JsonFields.Parse(reply.Body)["error"]["errors"].Items.FirstOrDefault()["reason"].Text;

    protected override async Task<bool> TryPutAsync(
        AccessToken token, string key, ReadOnlyMemory<byte> content, string creator, CancellationToken limit)
    {
        string hash = Convert.ToBase64String(Digest.Md5(content.Span));
        string fields = $$"""{"name":"{{JsonEncodedText.Encode(key)}}","metadata":{"creator":"{{creator}}"},"md5Hash":"{{hash}}"}""";
        using var request = new HttpRequestMessage(
            HttpMethod.Post, $"{_server}/upload{ObjectsPath}?uploadType=multipart&ifGenerationMatch=0");
        request.Content = new MultipartContent("related")
        {
            new StringContent(fields, Encoding.UTF8, "application/json"),
            new ReadOnlyMemoryContent(content) { Headers = { ContentType = new("application/octet-stream") } },
        };
        try
        {
            Reply reply = await SendAsync(request, token, MostDocumentBytes, limit);
            return JsonFields.Parse(reply.Body)["name"].Text == key ? true : throw Errors.IsOtherService();
        }
        // A violated policy of the organization has the same status.
        catch (RejectionException error) when (error is { Status: HttpStatusCode.PreconditionFailed, Code: not GoogleErrors.PolicyFailed }
            || GoogleErrors.IsLocked(error))
        {
            return false;
        }
    }

    protected override async Task<string?> CreatorOfAsync(AccessToken token, string key, CancellationToken limit)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, UrlOf(key));
        Reply? reply = await SendUnlessMissingAsync(request, token, MostDocumentBytes, limit);
        return reply is null ? null : JsonFields.Parse(reply.Body)["metadata"]["creator"].Text;
    }

    protected override async Task<byte[]?> GetAsync(AccessToken token, string key, Download download, CancellationToken limit)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, $"{UrlOf(key)}?alt=media");
        request.Headers.Range = new(download.First, download.Last);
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
        using var request = new HttpRequestMessage(HttpMethod.Delete, UrlOf(key));
        return await SendUnlessMissingAsync(request, token, MostDocumentBytes, limit) is not null;
    }

    protected override async Task<Page<string>> ListPageAsync(AccessToken token, string start, string? marker, CancellationToken limit)
    {
        JsonFields page = await ListObjectsAsync(token, Query(("delimiter", "/"), ("prefix", start), ("pageToken", marker)), limit);
        IEnumerable<JsonFields> keys = page["items"].Items.Select(static item => item["name"]).Concat(page["prefixes"].Items);
        return new([.. keys.Select(Required)], page["nextPageToken"].Text);
    }

    protected override async Task<Page<ObjectVersion>> ListVersionsPageAsync(
        AccessToken token, string start, string? marker, CancellationToken limit)
    {
        JsonFields page = await ListObjectsAsync(token, Query(("versions", "true"), ("prefix", start), ("pageToken", marker)), limit);
        return new([.. page["items"].Items.Select(VersionOf)], page["nextPageToken"].Text);
    }

    /// <summary>gcloud takes the endpoint with the API's path, and the libraries take it without.</summary>
    private static string ParseServer(string variable, string text)
    {
        string url = BucketHttp.ParseEndpoint(variable, text, "https://storage.example.com").AbsoluteUri.TrimEnd('/');
        return url.EndsWith(ApiPath, StringComparison.Ordinal) ? url[..^ApiPath.Length] : url;
    }

    private string UrlOf(string key) => $"{_server}{ObjectsPath}/{Uri.EscapeDataString(key)}";

    private string Required(JsonFields value) => value.Text ?? throw Errors.IsOtherService();

    private ObjectVersion VersionOf(JsonFields item) =>
        new(Required(item["name"]), IsDeleted: item["timeDeleted"].Text is not null, item["timeCreated"].Text);

    private async Task<JsonFields> ListObjectsAsync(AccessToken token, string query, CancellationToken limit)
    {
        string fields = Query(("fields", "kind,nextPageToken,prefixes,items(name,timeCreated,timeDeleted)"));
        using var request = new HttpRequestMessage(HttpMethod.Get, $"{_server}{ObjectsPath}?{query}&{fields}");
        var page = JsonFields.Parse((await SendAsync(request, token, MostDocumentBytes, limit)).Body);
        // An empty listing has only this field. Without the check, any web page would look like an archive without history.
        return page["kind"].Text == "storage#objects" ? page : throw Errors.IsOtherService();
    }

    private async Task<Reply?> SendUnlessMissingAsync(HttpRequestMessage request, AccessToken token, int mostBytes, CancellationToken limit)
    {
        try
        {
            return await SendAsync(request, token, mostBytes, limit);
        }
        catch (RejectionException error) when (error.Status == HttpStatusCode.NotFound)
        {
            // Google does not promise the error's text. If that does not name the object, a listing shows whether the bucket exists.
            if (error.Code != NoSuchObject)
                await ListObjectsAsync(token, Query(("maxResults", "1"), ("prefix", Place.Prefix)), limit);
            return null;
        }
    }
}
