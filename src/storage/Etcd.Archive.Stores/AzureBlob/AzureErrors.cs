using System.Net;
using System.Xml;
using Etcd.Archive.Stores.Buckets;
using Etcd.Archive.Stores.Rest;
using Etcd.Foundation;

namespace Etcd.Archive.Stores.AzureBlob;

/// <summary>What an operator is told when a request to Azure Blob Storage fails.</summary>
/// <param name="account">Null until the settings have been read.</param>
internal sealed class AzureErrors(BucketPlace place, AzureAccount? account) : BucketErrors
{
    private const string CheckEndpoint = "check AZURE_STORAGE_ACCOUNT and AZURE_STORAGE_SERVICE_ENDPOINT, or the connection string";

    protected override string Server => account?.Endpoint ?? "Azure Blob Storage";

    protected override string ServerFix => $"{CheckEndpoint}; then the network and HTTPS_PROXY: {ShellLine.Of($"curl -i {Server}")}";

    protected override string TlsFix => $"set {AzureAccount.CaVariable} to the PEM file of the server's CA";

    protected override string LoginFix => AzureIdentity.SetCredentials;

    private string AccessFix => account switch
    {
        { Key: not null } => $"check {account.SecretName}",
        { Sas: not null } => $"check that {account.SecretName} has the permissions read and list; members also need write and delete",
        _ => "give the identity the role Storage Blob Data Contributor on the container",
    };

    public static bool IsImmutable(RejectionException error) => error.Code is "BlobImmutableDueToPolicy" or "BlobImmutableDueToLegalHold";

    public override ArchiveException IsOtherService() =>
        Unavailable($"{Server} does not respond as Azure Blob Storage does", CheckEndpoint);

    protected override ArchiveException? ExplainResponse(Exception error) => error switch
    {
        RejectionException rejection => ExplainRejection(rejection, rejection.Message),
        XmlException => IsOtherService(),
        _ => null,
    };

    private ArchiveException ExplainRejection(RejectionException error, string status) => (error.Code, error.Status) switch
    {
        ("ContainerNotFound" or "ContainerBeingDeleted", _) => Unavailable(
            $"{Server} has no container {place.Bucket}",
            $"correct the name, or create it: az storage container create --name {place.Bucket}"),
        (_, HttpStatusCode.Forbidden) when account?.SasExpiry is { } expiry && expiry <= place.Clock.GetUtcNow() => Unavailable(
            $"{account.SecretName} expired at {expiry:u}", AzureAccount.SasFix),
        ("KeyBasedAuthenticationNotPermitted", _) => Unavailable(
            $"{Server} does not allow access with the account's keys: {status}", "remove the key or SAS, and use an identity"),
        ("AuthenticationFailed" or "InvalidAuthenticationInfo", _) or (_, HttpStatusCode.Unauthorized) => Unavailable(
            $"{Server} rejects the credentials: {status}",
            $"check {account?.SecretName ?? "that the identity is in the storage account's tenant"}, and this machine's clock"),
        ("AccountIsDisabled", _) => Unavailable($"the storage account of {Server} is disabled", "check its subscription"),
        (_, HttpStatusCode.Forbidden) => Unavailable(
            $"{Server} denies access to {place.Url}: {status}", $"{AccessFix}; the account's firewall must also admit this machine"),
        ("BlobArchived" or "BlobBeingRehydrated", _) => Unavailable(
            $"an object of {place.Url} is in Azure's offline archive tier: {status}",
            "move the objects back to the hot tier, and remove the lifecycle rule that moved them"),
        _ when IsImmutable(error) => Locked(place.Url, status),
        ("Md5Mismatch", _) => UploadDamaged(status),
        _ when error.IsServerFault => ServerFails(status),
        (null, < HttpStatusCode.BadRequest or HttpStatusCode.NotFound or HttpStatusCode.MethodNotAllowed) => IsOtherService(),
        _ => Unavailable($"{Server} rejects a request for {place.Url}: {status}", CheckEndpoint),
    };
}
