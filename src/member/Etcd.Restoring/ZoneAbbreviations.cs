namespace Etcd.Restoring;

/// <summary>The abbreviations that <c>date</c> and systemd print. The tz database gives all other zones as offsets.</summary>
internal static class ZoneAbbreviations
{
    /// <summary>All that it stands for somewhere; none if it is unknown.</summary>
    public static TimeSpan[] OffsetsOf(string name) =>
        [.. HoursOf(name.ToUpperInvariant()).Select(static hours => TimeSpan.FromHours(hours))];

    private static double[] HoursOf(string name) => name switch
    {
        "CST" => [-6, -5, 8],
        "CDT" => [-5, -4],
        "IST" => [5.5, 2, 1],
        "PST" => [-8, 8],
        "AST" => [-4, 3],
        "BST" => [1, 6],
        "SST" => [-11, 8],
        "HST" => [-10],
        "HDT" or "AKST" => [-9],
        "AKDT" => [-8],
        "PDT" or "MST" => [-7],
        "MDT" => [-6],
        "EST" => [-5],
        "EDT" => [-4],
        "NST" => [-3.5],
        "ADT" => [-3],
        "NDT" => [-2.5],
        "WET" => [0],
        "CET" or "MET" or "WEST" or "WAT" => [1],
        "CEST" or "MEST" or "EET" or "CAT" or "SAST" => [2],
        "EEST" or "MSK" or "EAT" or "IDT" => [3],
        "PKT" => [5],
        "WIB" => [7],
        "HKT" or "AWST" or "WITA" => [8],
        "JST" or "KST" or "WIT" => [9],
        "ACST" => [9.5],
        "AEST" or "CHST" => [10],
        "ACDT" => [10.5],
        "AEDT" => [11],
        "NZST" => [12],
        "NZDT" => [13],
        _ => [],
    };
}
