using System.Net;
using System.Text.RegularExpressions;
using System.Xml;
using Amazon.Runtime;
using Amazon.Runtime.Internal;
using Etcd.Archive.Stores.Buckets;
using Etcd.Foundation;

namespace Etcd.Archive.Stores.S3;

/// <summary>What an operator is told when a request to S3 fails.</summary>
/// <param name="endpoint">Null for AWS's own.</param>
internal sealed partial class S3Errors(string url, string bucket, Uri? endpoint, string region) : BucketErrors
{
    protected override string Server => endpoint?.AbsoluteUri.TrimEnd('/') ?? $"S3 in {region}";

    protected override string ServerFix => endpoint is null
        ? "check the network, HTTPS_PROXY and AWS_REGION; a server other than AWS's is set by AWS_ENDPOINT_URL"
        : ShellLine.Of($"check that the server runs, and AWS_ENDPOINT_URL: curl -i {Server}");

    protected override string TlsFix =>
        "set AWS_CA_BUNDLE to the PEM file of the server's CA; for a server without TLS, write http:// in AWS_ENDPOINT_URL";

    protected override string LoginFix => CredentialErrors.SetKeys;

    public static string StatusOf(AmazonServiceException error) =>
        $"{(int)error.StatusCode} {(IsWord(error.ErrorCode) ? error.ErrorCode : error.StatusCode)}";

    public static string? HeaderOf(Exception error, string name) => Find<HttpErrorResponseException>(error)?.Response.GetHeaderValue(name);

    /// <summary>This is the bucket lock of Cloudflare's R2. Under S3's own Object Lock, a delete succeeds and hides the object.</summary>
    public static bool IsLocked(AmazonServiceException error) => error.ErrorCode == "ObjectLockedByBucketPolicy";

    /// <summary>Whether the server has responded, and the same request may succeed later.</summary>
    public static bool IsBusy(Exception error) => error is AmazonServiceException rejection && !IsLocked(rejection)
        && ((int)rejection.StatusCode is 408 or 409 or 429 or 500 or 502 or 503 or 504 || rejection.ErrorCode == "RequestTimeout");

    public override ArchiveException IsOtherService() => Unavailable(
        $"{Server} does not respond as S3 does", "set AWS_ENDPOINT_URL to the port of the server's S3 API, not that of its web page");

    protected override ArchiveException? ExplainResponse(Exception error) => error switch
    {
        AmazonServiceException { StatusCode: >= HttpStatusCode.OK } rejection => ExplainRejection(rejection),
        AmazonUnmarshallingException or XmlException when Find<IOException>(error) is null => IsOtherService(),
        _ => null,
    };

    [GeneratedRegex(@"expecting '(?<region>[a-z0-9-]{1,64})'", RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex ExpectedRegion();

    private static string? RegionIn(AmazonServiceException error) =>
        ExpectedRegion().Match(error.Message) is { Success: true } match ? match.Groups["region"].Value
        : HeaderOf(error, "x-amz-bucket-region") is { } named
            && IsWord(named) ? named : null;

    private ArchiveException ExplainRejection(AmazonServiceException error)
    {
        string status = StatusOf(error);
        string? expected = RegionIn(error);
        return (error.ErrorCode, error.StatusCode) switch
        {
            _ when IsLocked(error) => Locked(url, status),
            ("NoSuchBucket", _) => Unavailable(
                $"{Server} has no bucket {bucket}",
                $"correct the name, or create it: aws s3 mb s3://{bucket} "
                + (endpoint is null ? $"--region {region}" : $"--endpoint-url {Server}")),
            ("PathStyleDomainForbidden" or "SecondLevelDomainForbidden", _) => Unavailable(
                $"{Server} takes the bucket only as part of the host name: {status}",
                "aws configure set s3.addressing_style virtual; for a member, name that config file in AWS_CONFIG_FILE"),
            ("RequestTimeTooSkewed" or "RequestExpired", _) => Unavailable(
                $"this machine's clock differs too much from that of {Server}",
                $"synchronize both clocks: {PosixShell.Sudo}timedatectl set-ntp true"),
            ("PermanentRedirect" or "InvalidRegion" or "IllegalLocationConstraintException", _) => WrongRegion(expected),
            (_, HttpStatusCode.MovedPermanently or HttpStatusCode.BadRequest) when expected is not null && expected != region =>
                WrongRegion(expected),
            ("InvalidAccessKeyId" or "SignatureDoesNotMatch" or "AuthorizationHeaderMalformed", _) or (_, HttpStatusCode.Unauthorized) =>
                Unavailable(
                    $"{Server} rejects the credentials: {status}",
                    "correct AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or the profile; a server other than AWS's"
                    + " is set by AWS_ENDPOINT_URL"),
            ("ExpiredToken" or "InvalidToken" or "InvalidTokenId" or "TokenRefreshRequired", _) => Unavailable(
                $"{Server} rejects the session token: {status}", "renew AWS_SESSION_TOKEN, or use a role, whose tokens are renewed"),
            ("QuotaExceeded" or "XMinioAdminBucketQuotaExceeded", _) or (_, HttpStatusCode.InsufficientStorage) => Unavailable(
                $"the bucket {bucket} is full: {status}", "add space or raise its quota, or lower --archive-retention"),
            (_, HttpStatusCode.Forbidden) => Unavailable(
                $"{Server} denies access to {url}: {status}",
                "allow s3:ListBucket on the bucket and s3:GetObject on the prefix; members also need s3:PutObject and s3:DeleteObject"),
            ("BadDigest" or "XAmzContentSHA256Mismatch" or "IncompleteBody" or "RequestTimeout", _) => UploadDamaged(status),
            (_, HttpStatusCode.NotImplemented) => LacksConditions(),
            (_, >= HttpStatusCode.InternalServerError or HttpStatusCode.TooManyRequests or HttpStatusCode.Conflict) => ServerFails(status),
            (_, < HttpStatusCode.BadRequest or HttpStatusCode.NotFound or HttpStatusCode.MethodNotAllowed) => IsOtherService(),
            _ => Unavailable($"{Server} rejects a request for {url}: {status}", "check AWS_ENDPOINT_URL, AWS_REGION and the server's log"),
        };
    }

    private ArchiveException WrongRegion(string? expected) => Unavailable(
        $"the bucket {bucket} is not in the region {region}",
        expected is null ? "set AWS_REGION to the bucket's region" : $"set AWS_REGION={expected}");
}
