using Etcd.Archive.Stores.AzureBlob;
using Etcd.Archive.Stores.Buckets;
using Etcd.Archive.Stores.GoogleCloud;
using Etcd.Archive.Stores.S3;

namespace Etcd.Archive.Stores;

/// <summary>A kind of bucket, with the words for errors about its URLs.</summary>
/// <param name="OtherSettings">It says where the things go that people try to put into the URL.</param>
internal sealed record Cloud(string Scheme, string Noun, string LoginVariables, string OtherSettings, Func<BucketPlace, IObjectStore> Open)
{
    public static Cloud S3 { get; } = new(
        "s3://", "bucket", "AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY", "server and region are set by AWS_ENDPOINT_URL and AWS_REGION",
        static place => new S3Store(place));

    public static Cloud Azure { get; } = new(
        "azblob://", "container", "AZURE_STORAGE_ACCOUNT and AZURE_STORAGE_KEY",
        "the rest goes into AZURE_STORAGE_ACCOUNT, AZURE_STORAGE_SAS_TOKEN or AZURE_STORAGE_CONNECTION_STRING",
        static place => new AzureStore(place));

    public static Cloud Google { get; } = new(
        "gs://", "bucket", "GOOGLE_APPLICATION_CREDENTIALS", "credentials are set by GOOGLE_APPLICATION_CREDENTIALS",
        static place => new GoogleStore(place));

    public string Form => $"{Scheme}{Noun}/prefix";

    public string Advice => $"write {Form}; {OtherSettings}";

    /// <summary>Finds the cloud of a URL, also if it is written as other tools want it. In doubt it is S3.</summary>
    public static Cloud MeantBy(string url) => url.Split(':')[0] switch
    {
        "s3" => S3,
        "azblob" or "az" or "azure" or "abs" or "abfs" or "abfss" or "wasb" or "wasbs" => Azure,
        "gs" or "gcs" => Google,
        _ when url.Contains("core.windows.net", StringComparison.Ordinal) => Azure,
        _ when url.Contains(".google", StringComparison.Ordinal) => Google,
        _ => S3,
    };
}
