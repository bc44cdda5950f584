using Amazon.Runtime;
using Amazon.Runtime.CredentialManagement;
using Amazon.RuntimeDependencies;
using Amazon.SecurityToken;
using Etcd.Networking.Dialling;
using static Etcd.Archive.Stores.Buckets.BucketErrors;

namespace Etcd.Archive.Stores.S3;

/// <summary>What an operator is told when AWS's credential chain yields nothing.</summary>
/// <remarks>The SDK's exceptions are neither quoted nor kept as causes: they may hold a token, or a credential process's output.</remarks>
internal static class CredentialErrors
{
    public const string SetKeys = "set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or AWS_PROFILE, or give the machine or pod a role";

    public static ArchiveException Explain(Exception error)
    {
        string? tokenFile = Environment.GetEnvironmentVariable("AWS_WEB_IDENTITY_TOKEN_FILE");
        string profile = Environment.GetEnvironmentVariable("AWS_PROFILE") ?? "default";
        return error switch
        {
            _ when Find<AmazonSecurityTokenServiceException>(error) is { } rejection => Unavailable(
                $"the token service does not grant the role for the archive: {S3Errors.StatusOf(rejection)}",
                "check AWS_ROLE_ARN, and that the role's trust policy admits this identity"),
            _ when OutgoingHttp.TlsProblemIn(error) is { } tls => Unavailable(
                $"TLS with the service that issues credentials for the archive fails: {OneLine(tls)}",
                "set AWS_CA_BUNDLE to a PEM file with the CAs of that service and of the bucket"),
            _ when Find<HttpRequestException>(error) is { } failure => Unavailable(
                $"cannot reach the service that issues credentials for the archive: {OneLine(failure.Message)}",
                "check the network, AWS_REGION and AWS_ENDPOINT_URL_STS"),
            { InnerException: IOException or UnauthorizedAccessException } when !string.IsNullOrEmpty(tokenFile) => Unavailable(
                $"cannot read AWS_WEB_IDENTITY_TOKEN_FILE={tokenFile}", "mount the token there, readable for this user"),
            ProfileNotFoundException => Unavailable(
                $"AWS's files have no profile \"{profile}\"", "correct AWS_PROFILE, or name the file in AWS_SHARED_CREDENTIALS_FILE"),
            ProcessAWSCredentialException => Unavailable(
                $"the credential_process of AWS's profile \"{profile}\" fails", "run it by hand, as this user, to see why"),
            _ when error is MissingRuntimeDependencyException || NeedsSignIn(profile) => Unavailable(
                $"AWS's profile \"{profile}\" needs a sign-in, which this program cannot use",
                "eval \"$(aws configure export-credentials --format env)\""),
            _ when error.Message.StartsWith("Failed to resolve", StringComparison.Ordinal) =>
                Unavailable("found no credentials for the archive's bucket", SetKeys),
            _ => Unavailable(
                $"the role or profile for the archive's bucket gives no credentials: {error.GetBaseException().GetType().Name}",
                "run this with the same user and variables, to see why: aws sts get-caller-identity"),
        };
    }

    private static bool NeedsSignIn(string name)
    {
        try
        {
            return new CredentialProfileStoreChain().TryGetProfile(name, out CredentialProfile profile)
                && (profile.Options.SsoStartUrl ?? profile.Options.SsoSession ?? profile.Options.LoginSession) is not null;
        }
        catch (Exception error) when (error is InvalidDataException or IOException or UnauthorizedAccessException or AmazonClientException)
        {
            return false;
        }
    }
}
