namespace Etcd.Foundation;

/// <summary>Words of the commands that we print for people to paste into a shell.</summary>
public static class PosixShell
{
    /// <summary>The word as it is if a shell leaves it alone, else in single quotes.</summary>
    public static string Quote(string word) =>
        word.Length > 0 && word.All(static each => char.IsLetterOrDigit(each) || "-_./:=,@%+".Contains(each, StringComparison.Ordinal))
            ? word
            : $"'{word.Replace("'", @"'\''", StringComparison.Ordinal)}'";
}
