using System.Globalization;
using System.Text;
using Etcd.Bolt;
using Etcd.Protocol.Wire;
using Etcd.Store.Backend;

namespace Etcd.Store.Alarms;

/// <summary>Which keys take most of the database, old revisions included. An estimate from a few hundred records, whatever the size.</summary>
public static class LargestPrefixes
{
    private const int Samples = 250, Most = 3;
    private const double LeastShare = 0.05;
    private const int MostPrefixBytes = 64;

    /// <summary>For example <c>/registry/events/ 61%, /registry/pods/ 20%</c>; empty if there are no records.</summary>
    public static string Of(BatchingBackend backend)
    {
        var bytes = new Dictionary<string, long>(StringComparer.Ordinal);
        BackendView view = backend.Pin();
        try
        {
            BoltCursor records = view.Pages.Records.Cursor();
            for (int i = 0; i < Samples && records.SeekPart((i + 0.5) / Samples); i++)
            {
                // A page of records at each place: fewer would count the large ones too little or too much.
                int seen = 0;
                do
                {
                    string prefix = PrefixOf(KeyValueFields.Parse(view.Pages.Format.ReadRecord(records.Key, records.Value)).Key);
                    bytes[prefix] = bytes.GetValueOrDefault(prefix) + records.Value.Length;
                    seen += records.Value.Length + RevisionKey.Bytes;
                }
                while (seen < backend.PageSizeBytes && records.Next());
            }
        }
        finally
        {
            view.Unpin();
        }
        double all = bytes.Values.Sum();
        return string.Join(", ", bytes
            .OrderByDescending(static pair => pair.Value).ThenBy(static pair => pair.Key, StringComparer.Ordinal)
            .TakeWhile(pair => pair.Value >= all * LeastShare).Take(Most)
            .Select(pair => string.Create(CultureInfo.InvariantCulture, $"{pair.Key} {100 * pair.Value / all:F0}%")));
    }

    /// <summary>Two levels of a key with levels, such as <c>/registry/pods/</c>.</summary>
    private static string PrefixOf(ReadOnlySpan<byte> key)
    {
        ReadOnlySpan<byte> separators = "/:."u8;
        int end = 0;
        for (int level = 0; level < 2; level++)
        {
            int start = end == 0 && key.Length > 0 && separators.Contains(key[0]) ? 1 : end;
            int next = key[start..].IndexOfAny(separators);
            if (next < 0)
                break;
            end = start + next + 1;
        }
        return Encoding.UTF8.GetString(key[..Math.Min(end == 0 ? key.Length : end, MostPrefixBytes)]);
    }
}
