using System.Buffers.Text;
using System.Globalization;
using Etcd.Archive.Stores.Buckets;
using static Etcd.Archive.Stores.Buckets.BucketErrors;
using static Etcd.Archive.Stores.Rest.CloudSettings;

namespace Etcd.Archive.Stores.AzureBlob;

/// <summary>A storage account, as the variables of Azure's command line describe it.</summary>
internal sealed class AzureAccount
{
    public const string CaVariable = "REQUESTS_CA_BUNDLE";

    public const string SasFix = "set a new SAS and restart the members one at a time, or use an identity, whose tokens are renewed";

    private const string ConnectionString = "AZURE_STORAGE_CONNECTION_STRING", PublicSuffix = "core.windows.net";

    private AzureAccount(Setting name, Setting endpoint, Setting key, Setting sas, string scheme, string suffix)
    {
        if (name.Value is null && (endpoint.Value is null || key.Value is not null))
            throw Unavailable($"{name.Name} is not set", "set it to the name of the storage account");
        if (name.Value is { } text && (text.Length is < 3 or > 24 || !text.All(char.IsAsciiLetterOrDigit)))
            throw Unavailable($"{name.Name} is not the name of a storage account", "give only the name: 3 to 24 letters and digits");
        Name = name.Value?.ToLowerInvariant();
        Endpoint = BucketHttp
            .ParseEndpoint(endpoint.Name, endpoint.Value ?? $"{scheme}://{Name}.blob.{suffix}", $"https://ACCOUNT.blob.{PublicSuffix}")
            .AbsoluteUri.TrimEnd('/');
        if (key.Value is not null)
            (Key, SecretName) = (ParseKey(key.Name, key.Value), key.Name);
        else if (sas.Value is not null)
            (Sas, SecretName) = (ParseSas(sas.Name, sas.Value), sas.Name);
    }

    /// <summary>Null if only the endpoint is known.</summary>
    public string? Name { get; }

    /// <summary>Without a slash at its end.</summary>
    public string Endpoint { get; }

    public byte[]? Key { get; }

    /// <summary>A shared access signature: the parameters that are added to each URL.</summary>
    public string? Sas { get; }

    /// <summary>The setting that has the key or the SAS. Null if there is neither, and requests need a token.</summary>
    public string? SecretName { get; }

    /// <summary>A SAS of user delegation ends with its key, if that is earlier.</summary>
    public DateTimeOffset? SasExpiry => ((string[])["se", "ske"]).Min(name => DateTimeOffset.TryParse(
        ParameterOf(Sas ?? "", name), CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out DateTimeOffset time)
        ? time
        : (DateTimeOffset?)null);

    /// <exception cref="ArchiveException">A setting is missing or malformed.</exception>
    public static AzureAccount Read()
    {
        static Setting Named(string name) => new(name, Variable(name));

        return Variable(ConnectionString) is { } text ? Parse(text) : new(
            Named("AZURE_STORAGE_ACCOUNT"), Named("AZURE_STORAGE_SERVICE_ENDPOINT"), Named("AZURE_STORAGE_KEY"),
            Named("AZURE_STORAGE_SAS_TOKEN"), "https", PublicSuffix);
    }

    private static AzureAccount Parse(string text)
    {
        var parts = new Dictionary<string, string>(StringComparer.OrdinalIgnoreCase);
        foreach (string part in Unquote(text).Split(';'))
        {
            if (part.Split('=', 2, StringSplitOptions.TrimEntries) is [var name, [_, ..] value])
                parts[name] = value;
        }
        if (!parts.ContainsKey("AccountKey") && !parts.ContainsKey("SharedAccessSignature"))
        {
            throw Unavailable(
                $"{ConnectionString} has neither AccountKey nor SharedAccessSignature",
                "give the whole string, in quotes because of its semicolons; for an identity, set AZURE_STORAGE_ACCOUNT instead");
        }
        Setting Part(string name) => new($"{ConnectionString}'s {name}", parts.GetValueOrDefault(name));

        return new(
            Part("AccountName"), Part("BlobEndpoint"), Part("AccountKey"), Part("SharedAccessSignature"),
            parts.GetValueOrDefault("DefaultEndpointsProtocol", "https"), parts.GetValueOrDefault("EndpointSuffix", PublicSuffix));
    }

    /// <summary>Azure's command line prints its results in quotes, unless it is told otherwise.</summary>
    private static string Unquote(string text) => text.Trim('"');

    private static byte[] ParseKey(string setting, string text) => Base64.IsValid(Unquote(text))
        ? Convert.FromBase64String(Unquote(text))
        : throw Unavailable($"{setting} is not in base64", "copy the whole access key of the storage account, with the == at its end");

    /// <summary>The portal offers a SAS with and without a question mark, and as part of a URL.</summary>
    private static string ParseSas(string setting, string text)
    {
        string query = Unquote(text).Split('?')[^1];
        return ParameterOf(query, "sig") is not null && !query.Any(char.IsWhiteSpace)
            ? query
            : throw Unavailable($"{setting} is not a complete SAS", "give all of it on one line, in quotes because of its & signs");
    }

    private static string? ParameterOf(string query, string name) => query.Split('&')
        .Where(pair => pair.StartsWith($"{name}=", StringComparison.Ordinal))
        .Select(pair => Uri.UnescapeDataString(pair[(name.Length + 1)..])).FirstOrDefault();

    private readonly record struct Setting(string Name, string? Value);
}
