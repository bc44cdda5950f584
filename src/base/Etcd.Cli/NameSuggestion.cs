namespace Etcd.Cli;

/// <summary>The name that was probably meant by one with a typing error.</summary>
public static class NameSuggestion
{
    private const int MostSlips = 2;

    /// <param name="name">What was typed, which is not a known name.</param>
    /// <param name="known">The names that there are.</param>
    /// <param name="prefix">Of the name in the text.</param>
    /// <returns><c> (did you mean …?)</c>; empty if nothing is near.</returns>
    public static string For(string name, IEnumerable<string> known, string prefix)
    {
        (string Name, int Slips) closest = known.Select(each => (each, Distance(each, name))).DefaultIfEmpty(("", int.MaxValue)).MinBy(static each => each.Item2);
        // Two letters are more than half of a very short name.
        return closest.Slips <= MostSlips && closest.Slips * 2 <= closest.Name.Length ? $" (did you mean {prefix}{closest.Name}?)" : "";
    }

    /// <summary>Letters to insert, delete or replace, ignoring case.</summary>
    public static int Distance(string left, string right)
    {
        int[] row = [.. Enumerable.Range(0, right.Length + 1)];
        for (int i = 1; i <= left.Length; i++)
        {
            int diagonal = row[0];
            row[0] = i;
            for (int j = 1; j <= right.Length; j++)
            {
                int replace = diagonal + (char.ToLowerInvariant(left[i - 1]) == char.ToLowerInvariant(right[j - 1]) ? 0 : 1);
                diagonal = row[j];
                row[j] = Math.Min(replace, 1 + Math.Min(row[j], row[j - 1]));
            }
        }
        return row[right.Length];
    }
}
