using System.Text;
using Etcd.Archive.Stores.Rest;
using Etcd.Foundation.Platform;
using static Etcd.Archive.Stores.Buckets.BucketErrors;
using static Etcd.Archive.Stores.Rest.CloudSettings;

namespace Etcd.Archive.Stores.GoogleCloud;

/// <summary>A JSON file with Google's credentials. Its errors name a field, and never a value.</summary>
internal sealed class CredentialFile(string path, JsonFields json)
{
    public const string PathVariable = "GOOGLE_APPLICATION_CREDENTIALS";

    public JsonFields this[string name] => json[name];

    /// <summary>Reads the file that the variable names, or else that of <c>gcloud auth application-default login</c>.</summary>
    /// <returns>Null if there is neither.</returns>
    public static CredentialFile? Find()
    {
        string ofGcloud = Path.Join(Variable("CLOUDSDK_CONFIG") ?? GcloudFolder(), "application_default_credentials.json");
        if ((Variable(PathVariable) ?? (File.Exists(ofGcloud) ? ofGcloud : null)) is not { } path)
            return null;
        var json = JsonFields.Parse(Encoding.UTF8.GetBytes(ReadFile(PathVariable, path)));
        var file = new CredentialFile(path, json);
        return json.IsObject ? file : throw file.Unusable("it is not a valid JSON object");
    }

    public string Required(string name) => json[name].Text ?? throw Unusable($"it has no \"{name}\"");

    /// <returns>Null if the field is missing.</returns>
    public Uri? Url(string name) => json[name].Text is not { } text ? null
        : Uri.TryCreate(text, UriKind.Absolute, out Uri? url) && url.Scheme is "http" or "https" ? url
        : throw Unusable($"its \"{name}\" is not a URL");

    public CredentialFile Section(string name) => new(path, json[name]);

    public ArchiveException Unusable(string reason) => Unavailable(
        $"cannot use Google's credentials in {path}: {reason}",
        $"set {PathVariable} to a service account's JSON key, or to a configuration for workload identity federation by file or URL");

    private static string GcloudFolder() => !Os.IsUnix
        ? $"{Environment.GetFolderPath(Environment.SpecialFolder.ApplicationData)}/gcloud"
        : $"{Environment.GetFolderPath(Environment.SpecialFolder.UserProfile)}/.config/gcloud";
}
