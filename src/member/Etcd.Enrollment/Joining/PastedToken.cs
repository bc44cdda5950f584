using System.Globalization;

namespace Etcd.Enrollment.Joining;

/// <summary>Finds a token in what a mail, a chat or a narrow terminal has made of it. Its checksum shows whether that worked.</summary>
public static class PastedToken
{
    /// <param name="words">The arguments of <c>etcd join</c>; the shell splits a token that has blanks in it.</param>
    /// <returns>Null if the words are not one token.</returns>
    public static string? From(IReadOnlyList<string> words)
    {
        string[] parts = [.. words.Select(static word => string.Concat(word.Where(IsKept))).Where(static word => word.Length > 0)];
        bool isOne = parts.Length == 1 || (parts.Length > 1 && IsBeginning(parts[0]) && !parts.Skip(1).Any(IsBeginning));
        return isOne ? string.Concat(parts) : null;
    }

    private static bool IsBeginning(string part) => part.StartsWith(Invitation.Prefix, StringComparison.Ordinal);

    private static bool IsKept(char character) => !char.IsWhiteSpace(character) && character is not ('"' or '\'' or '`' or '\\' or '„')
        && char.GetUnicodeCategory(character)
            is not (UnicodeCategory.Format or UnicodeCategory.InitialQuotePunctuation or UnicodeCategory.FinalQuotePunctuation);
}
