using System.Globalization;

namespace Etcd.Console.Learn;

internal enum MoveKind
{
    Propose,
    Stop,
    Start,

    /// <summary>To the far side of a network partition. Members on that side reach only each other.</summary>
    Cut,
    Heal,
    Slow,
    Fast,

    /// <summary>The member's election timer runs out at once.</summary>
    Timeout,
}

/// <summary>What a visitor does to one member of the <see cref="Playground"/>. In an address: <c>12.propose.A.x1</c>.</summary>
/// <param name="Member"><c>A</c> to <c>E</c>.</param>
/// <param name="Value">Of a proposal; else empty.</param>
internal readonly record struct Move(int Tick, MoveKind Kind, char Member, string Value = "")
{
    public const int MostMoves = 100, LongestValue = 4;
    private const char Separator = '_';

    public static string Join(IEnumerable<Move> moves) => string.Join(Separator, moves);

    /// <exception cref="FormatException">With a sentence for the visitor.</exception>
    public static Move[] ParseAll(string text)
    {
        string[] words = text.Split(Separator, MostMoves + 1, StringSplitOptions.RemoveEmptyEntries);
        return words.Length <= MostMoves ? [.. words.Select(Parse)] : throw new FormatException($"a run has at most {MostMoves} moves");
    }

    /// <exception cref="FormatException">With a sentence for the visitor.</exception>
    public static int ParseTick(string text) => int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out int tick) && tick <= Playground.LastTick
        ? tick
        : throw new FormatException($"\"{text}\" is not a tick from 0 to {Playground.LastTick}");

    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{Tick}.{NameOf(Kind)}.{Member}.{Value}").TrimEnd('.');

    private static string NameOf(MoveKind kind) => kind.ToString().ToLowerInvariant();

    private static Move Parse(string word)
    {
        if (word.Split('.', 4) is not [var tick, var name, [>= 'A' and <= 'E' and var member], .. var rest]
            || !Enum.TryParse(name, ignoreCase: true, out MoveKind kind) || !Enum.IsDefined(kind) || NameOf(kind) != name)
            throw new FormatException($"\"{word}\" is not a move such as 12.stop.A or 15.propose.B.x1");
        string value = string.Concat(rest);
        bool fits = kind == MoveKind.Propose ? value.Length is > 0 and <= LongestValue && value.All(char.IsAsciiLetterOrDigit) : rest.Length == 0;
        return fits
            ? new Move(ParseTick(tick), kind, member, value)
            : throw new FormatException($"\"{word}\": a proposal has a value of 1 to {LongestValue} letters or digits, and other moves have none");
    }
}
