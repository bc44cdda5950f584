namespace Etcd.Settings;

/// <summary>A kind of bucket, or Vault, with the variables by which a member reaches it.</summary>
/// <param name="Scheme">The start of an archive's URL, or of a key's source.</param>
public sealed record OutsideService(string Scheme)
{
    public static OutsideService Vault { get; } = new("vault:")
    {
        Prefix = "VAULT_",
        Addresses = ["VAULT_ADDR", "VAULT_NAMESPACE", "VAULT_CLIENT_TIMEOUT", "VAULT_MAX_RETRIES"],
        Paths = ["VAULT_CACERT", "VAULT_CLIENT_CERT", "VAULT_CLIENT_KEY"],
        Login = ["VAULT_TOKEN"],
    };

    public static IReadOnlyList<OutsideService> All { get; } =
    [
        new("s3:")
        {
            Prefix = "AWS_",
            Addresses = ["AWS_ENDPOINT_URL", "AWS_ENDPOINT_URL_S3", "AWS_REGION", "AWS_DEFAULT_REGION", "AWS_EC2_METADATA_DISABLED"],
            Paths = ["AWS_CA_BUNDLE", "AWS_CONFIG_FILE", "AWS_SHARED_CREDENTIALS_FILE", "AWS_WEB_IDENTITY_TOKEN_FILE"],
            Login =
                ["AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY", "AWS_SESSION_TOKEN", "AWS_PROFILE", "AWS_DEFAULT_PROFILE", "AWS_ROLE_ARN"],
        },
        new("azblob:")
        {
            Addresses =
                ["AZURE_STORAGE_ACCOUNT", "AZURE_STORAGE_SERVICE_ENDPOINT", "AZURE_AUTHORITY_HOST", "AZURE_POD_IDENTITY_AUTHORITY_HOST"],
            Paths = ["REQUESTS_CA_BUNDLE", "AZURE_FEDERATED_TOKEN_FILE"],
            Login =
            [
                "AZURE_STORAGE_CONNECTION_STRING", "AZURE_STORAGE_KEY", "AZURE_STORAGE_SAS_TOKEN",
                "AZURE_TENANT_ID", "AZURE_CLIENT_ID", "AZURE_CLIENT_SECRET", "AZURE_FEDERATED_TOKEN_FILE",
            ],
        },
        new("gs:")
        {
            Addresses = ["CLOUDSDK_API_ENDPOINT_OVERRIDES_STORAGE", "STORAGE_EMULATOR_HOST", "GCE_METADATA_HOST"],
            Paths = ["CLOUDSDK_CORE_CUSTOM_CA_CERTS_FILE", "CLOUDSDK_CONFIG", "GOOGLE_APPLICATION_CREDENTIALS"],
            Login = ["GOOGLE_APPLICATION_CREDENTIALS"],
        },
        Vault,
    ];

    /// <summary>These variables are the same on all machines, and are not secret.</summary>
    public required IReadOnlyList<string> Addresses { get; init; }

    public required IReadOnlyList<string> Paths { get; init; }

    /// <summary>These variables count as a whole: one source's key id is useless with another's secret.</summary>
    public required IReadOnlyList<string> Login { get; init; }

    /// <summary>The start of further variables that are read. Null if the lists are complete.</summary>
    private string? Prefix { get; init; }

    /// <returns>Null if no service reads that variable.</returns>
    public static OutsideService? Of(string variable) => All.FirstOrDefault(service => service.Prefix is { } prefix
        ? variable.StartsWith(prefix, StringComparison.Ordinal)
        : service.Addresses.Contains(variable) || service.Paths.Contains(variable) || service.Login.Contains(variable));
}
