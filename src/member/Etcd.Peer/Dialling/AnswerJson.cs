using System.Text;
using System.Text.Json;
using Etcd.Server.Peers;
using Etcd.Store.Membership;

namespace Etcd.Peer.Dialling;

/// <summary>Reads the JSON of other members' answers. Absent means zero; ids are numbers of 64 bits without sign.</summary>
/// <remarks>Methods throw <see cref="FormatException"/> or <see cref="InvalidOperationException"/> if the JSON is of another shape.</remarks>
internal static class AnswerJson
{
    public static StoredMember[] Members(JsonElement json) =>
        [.. json.EnumerateArray().Select(static member => MemberJson.Decode(Encoding.UTF8.GetBytes(member.GetRawText()), new StoredMember(0)))];

    public static PeerVersions Versions(JsonElement json)
    {
        string storage = Text(json, "storage");
        return new PeerVersions(Text(json, "etcdserver"), Text(json, "etcdcluster"), storage == "unknown" ? "" : storage)
        {
            Features = Features(json),
            V2Index = json.TryGetProperty("v2index", out JsonElement index) ? index.GetUInt64() : null,
        };
    }

    public static PeerHash Hash(JsonElement json)
    {
        long revision = json.TryGetProperty("header", out JsonElement header) && header.ValueKind == JsonValueKind.Object ? Number(header, "revision") : 0;
        return new PeerHash(revision, json.TryGetProperty("hash", out JsonElement hash) ? hash.GetUInt32() : 0, Number(json, "compact_revision"), Number(json, "hash_revision"))
        {
            KeyCount = OptionalNumber(json, "key_count"),
            AuthRevision = OptionalNumber(json, "auth_revision"),
        };
    }

    private static string[]? Features(JsonElement json) =>
        json.TryGetProperty("features", out JsonElement names)
            ? [.. names.EnumerateArray().Select(static name => name.GetString() ?? "")]
            : null;

    private static string Text(JsonElement json, string name) => json.TryGetProperty(name, out JsonElement value) ? value.GetString() ?? "" : "";

    private static long Number(JsonElement json, string name) => OptionalNumber(json, name) ?? 0;

    private static long? OptionalNumber(JsonElement json, string name) => json.TryGetProperty(name, out JsonElement value) ? value.GetInt64() : null;
}
