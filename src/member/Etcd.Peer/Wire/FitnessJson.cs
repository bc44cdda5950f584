using System.Globalization;
using System.Text.Json;
using Etcd.Foundation;
using Etcd.Server.Choosing;

namespace Etcd.Peer.Wire;

/// <summary>A member's <see cref="Fitness"/> on the wire (docs/formats/peer.md#fitness). Times are microseconds.</summary>
internal static class FitnessJson
{
    /// <summary>Longer times are cut to this, so that no sum of them overflows.</summary>
    private const long MostMicroseconds = 3600L * 1_000_000;

    public static ReadOnlyMemory<byte> Encode(Fitness fitness) => JsonOutput.Object(json =>
    {
        json.WriteNumber("priority", fitness.Priority);
        json.WriteBoolean("mayLead", fitness.MayLead);
        json.WriteNumber("disk", (long)fitness.Disk.TotalMicroseconds);
        json.WriteNumber("cpu", (long)fitness.Cpu.TotalMicroseconds);
        if (fitness.Millicores is { } limit)
            json.WriteNumber("millicores", limit);
        json.WriteStartObject("roundTrips");
        foreach ((ulong id, TimeSpan time) in fitness.RoundTrips)
            json.WriteNumber($"{id:x}", (long)time.TotalMicroseconds);
        json.WriteEndObject();
    });

    /// <exception cref="FormatException">The JSON has another shape.</exception>
    /// <exception cref="InvalidOperationException">The same.</exception>
    public static Fitness Decode(JsonElement json)
    {
        Dictionary<ulong, TimeSpan> roundTrips = [];
        foreach (JsonProperty link in Require(json, "roundTrips").EnumerateObject())
        {
            if (!ulong.TryParse(link.Name, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out ulong id))
                throw new FormatException("a round trip is not to a member's id");
            roundTrips[id] = ReadTime(link.Value);
        }
        return new Fitness(
            Require(json, "priority").GetInt32(), Require(json, "mayLead").GetBoolean(), ReadTime(Require(json, "disk")),
            ReadTime(Require(json, "cpu")), roundTrips)
        {
            Millicores = json.TryGetProperty("millicores", out JsonElement limit) ? limit.GetInt64() : null,
        };
    }

    private static JsonElement Require(JsonElement json, string name) =>
        json.TryGetProperty(name, out JsonElement value) ? value : throw new FormatException($"{name} is missing");

    private static TimeSpan ReadTime(JsonElement number) => TimeSpan.FromMicroseconds(Math.Clamp(number.GetInt64(), 0, MostMicroseconds));
}
