using System.Text.RegularExpressions;

namespace DropIn.Wire.Calls;

/// <summary>Facts of a response that only one server shows, on purpose.</summary>
/// <param name="Row">How the row of docs/compat/api.md begins that lists them.</param>
/// <param name="Pattern">Matches a whole difference, such as <c>only here, Status: message 1: dbSizeQuota x1</c>.</param>
internal sealed record WireDifference(string Row, string Pattern)
{
    public static WireDifference[] Listed { get; } =
    [
        new("fields that later releases have added", @"only here, HashKV: message 1: hash_revision .*"),
        new("fields that later releases have added", @"only here, Status: message 1: (storageVersion|dbSizeQuota|downgradeInfo) .*"),
        new("fields that later releases have added", @"only here, Snapshot: message: (result\.)?version .*"),
        new("fields of an error", @"only here, \w+: error error: .*"),
        new("a gRPC call is rejected for a limit", @"only here, \w+: header etcd-cure: .*"),
        new("streamed HTTP responses", @"only here, \w+: header x-accel-buffering: no"),
    ];

    public bool Covers(string difference) => Regex.IsMatch(difference, $"^(?:{Pattern})$");
}
