using System.Text.Json;

namespace Etcd.Hosting.Configuration;

/// <summary>What <c>--log-rotation-config-json</c> says.</summary>
/// <param name="MaxMegabytes">Size at which a file is full; 0 means 100.</param>
/// <param name="MaxAgeDays">Age at which old files go; 0 keeps them.</param>
/// <param name="MaxBackups">Old files that stay; 0 keeps all.</param>
/// <param name="LocalTime">Old files are named by local time, else by UTC.</param>
/// <param name="Compress">Old files are compressed with gzip.</param>
internal sealed record LogRotation(int MaxMegabytes, int MaxAgeDays, int MaxBackups, bool LocalTime, bool Compress)
{
    /// <summary>The default as etcd prints it.</summary>
    public const string DefaultJson = """{"maxsize": 100, "maxage": 0, "maxbackups": 0, "localtime": false, "compress": false}""";

    private const int DefaultMegabytes = 100;

    /// <returns>Null if it cannot be read; then <paramref name="problem"/> says why.</returns>
    public static LogRotation? Parse(string json, out string problem)
    {
        problem = "";
        try
        {
            using JsonDocument document = JsonDocument.Parse(json);
            JsonElement root = document.RootElement;
            int size = Number(root, "maxsize");
            return new LogRotation(size == 0 ? DefaultMegabytes : size, Number(root, "maxage"), Number(root, "maxbackups"), IsSet(root, "localtime"), IsSet(root, "compress"));
        }
        catch (Exception exception) when (exception is JsonException or InvalidOperationException or FormatException)
        {
            problem = exception.Message;
            return null;
        }
    }

    private static int Number(JsonElement root, string name) => Find(root, name)?.GetInt32() ?? 0;

    private static bool IsSet(JsonElement root, string name) => Find(root, name)?.GetBoolean() ?? false;

    /// <summary>Compat: Go takes the last key in any letter case.</summary>
    private static JsonElement? Find(JsonElement root, string name) => root.EnumerateObject()
        .Where(key => key.Name.Equals(name, StringComparison.OrdinalIgnoreCase))
        .Select(static key => (JsonElement?)key.Value).LastOrDefault();
}
