using System.Net;
using Etcd.Archive.Stores.Buckets;
using Etcd.Archive.Stores.Rest;
using Etcd.Foundation;

namespace Etcd.Archive.Stores.GoogleCloud;

/// <summary>What an operator is told when a request to Google Cloud Storage fails.</summary>
internal sealed class GoogleErrors(BucketPlace place, string server) : BucketErrors
{
    public const string PolicyFailed = "orgPolicyConstraintFailed";

    private const string CheckEndpoint = $"check HTTPS_PROXY, {GoogleStore.EndpointVariable} and {GoogleStore.EmulatorVariable}";

    protected override string Server => server;

    protected override string ServerFix => ShellLine.Of($"check the network and HTTPS_PROXY: curl -i {Server}");

    protected override string TlsFix => $"set {GoogleStore.CaVariable} to the PEM file of the server's CA";

    protected override string LoginFix => GoogleIdentity.SetCredentials;

    protected override string Condition => "ifGenerationMatch";

    public static bool IsLocked(RejectionException error) => error.Code is "retentionPolicyNotMet" or "objectUnderActiveHold";

    public override ArchiveException IsOtherService() =>
        Unavailable($"{Server} does not respond as Google Cloud Storage does", CheckEndpoint);

    protected override ArchiveException? ExplainResponse(Exception error) =>
        error is RejectionException rejection ? ExplainRejection(rejection, rejection.Message) : null;

    private ArchiveException ExplainRejection(RejectionException error, string status) => (error.Code, error.Status) switch
    {
        ("notFound", _) => Unavailable(
            $"{Server} has no bucket {place.Bucket}", $"correct the name, or create it: gcloud storage buckets create gs://{place.Bucket}"),
        (_, HttpStatusCode.Unauthorized) => Unavailable(
            $"{Server} rejects the credentials: {status}",
            $"check that the service account of {CredentialFile.PathVariable}, or of the machine, exists and is enabled"),
        ("accountDisabled", _) => Unavailable($"the project of the bucket {place.Bucket} is disabled", "check its billing account"),
        _ when IsLocked(error) => Locked(place.Url, status),
        (PolicyFailed, _) => Unavailable(
            $"a policy of the organization forbids a request for {place.Url}: {status}", "find the constraint in the project's audit log"),
        (_, HttpStatusCode.Forbidden) => Unavailable(
            $"{Server} denies access to {place.Url}: {status}",
            "grant roles/storage.objectUser on the bucket; a virtual machine also needs the access scope storage-rw or cloud-platform"),
        _ when error.IsServerFault => ServerFails(status),
        (null, < HttpStatusCode.BadRequest or HttpStatusCode.NotFound or HttpStatusCode.MethodNotAllowed) => IsOtherService(),
        _ => Unavailable(
            $"{Server} rejects a request for {place.Url}: {status}",
            "check the bucket's name, that it does not have Requester Pays, and any proxy in between"),
    };
}
