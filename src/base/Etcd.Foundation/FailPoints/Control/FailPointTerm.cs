using System.Globalization;

namespace Etcd.Foundation.FailPoints.Control;

/// <summary>One step of a fail point's chain: <c>[mods]action[(value)]</c>.</summary>
/// <remarks>Mods: <c>5*</c> fires five times and then never again; <c>12.5%</c> fires with that chance. A step whose mods do not
/// allow it leaves the turn to the next one, after <c>-&gt;</c>.</remarks>
internal sealed class FailPointTerm
{
    private int _timesLeft;

    public required FailPointAction Action { get; init; }

    /// <summary>What <c>return</c> returns, what <c>panic</c> prints; empty if there is none.</summary>
    public string Value { get; init; } = "";

    public TimeSpan Delay { get; init; }

    /// <summary>0 to 1; null without a chance.</summary>
    public double? Chance { get; init; }

    /// <summary>Negative: without a limit.</summary>
    public int Times
    {
        init => _timesLeft = value;
    }

    /// <summary>Reads a whole chain.</summary>
    /// <returns>Null if any part of it cannot be understood.</returns>
    public static IReadOnlyList<FailPointTerm>? ParseChain(string text)
    {
        var chain = new List<FailPointTerm>();
        foreach (string part in text.Trim().Split("->"))
        {
            if (Parse(part) is not { } term)
                return null;
            chain.Add(term);
        }
        return chain;
    }

    /// <summary>Whether this step fires now; counts it if it does.</summary>
    public bool TakeTurn(Random chance)
    {
        if (_timesLeft == 0 || (Chance is { } limit && chance.NextDouble() > limit))
            return false;
        if (_timesLeft > 0)
            _timesLeft--;
        return true;
    }

    private static FailPointTerm? Parse(string text)
    {
        int times = -1;
        double? chance = null;
        string rest = text;
        for (int end; (end = rest.AsSpan().IndexOfAnyExcept("0123456789.")) > 0 && rest[end] is '*' or '%'; rest = rest[(end + 1)..])
        {
            if (rest[end] == '*' && int.TryParse(rest[..end], NumberStyles.None, CultureInfo.InvariantCulture, out int count))
                times = count;
            else if (rest[end] == '%' && double.TryParse(rest[..end], NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out double percent))
                chance = percent / 100;
            else
                return null;
        }
        string name = rest.Split('(', 2)[0];
        string? value = ValueOf(rest[name.Length..]);
        if (value is null || !Enum.TryParse(name, ignoreCase: true, out FailPointAction action) || !name.All(char.IsAsciiLetterLower))
            return null;
        TimeSpan delay = TimeSpan.Zero;
        if (action == FailPointAction.Sleep && !TryReadDelay(value, out delay))
            return null;
        return new FailPointTerm { Action = action, Value = value, Delay = delay, Chance = chance, Times = times };
    }

    /// <returns>The text in the parentheses, without quotes; empty without parentheses; null if they do not match.</returns>
    private static string? ValueOf(string text)
    {
        if (text.Length == 0)
            return "";
        if (text is not ['(', .., ')'])
            return null;
        string inner = text[1..^1];
        bool opens = inner.StartsWith('"'), closes = inner.Length > 1 && inner.EndsWith('"');
        if (opens != closes)
            return null;
        return opens ? inner[1..^1] : inner;
    }

    /// <summary>Milliseconds as a number, or a duration in Go's notation.</summary>
    private static bool TryReadDelay(string value, out TimeSpan delay)
    {
        if (!int.TryParse(value, NumberStyles.None, CultureInfo.InvariantCulture, out int milliseconds))
            return GoDuration.TryParse(value, out delay);
        delay = TimeSpan.FromMilliseconds(milliseconds);
        return true;
    }
}

/// <summary>What a step does when it fires.</summary>
internal enum FailPointAction
{
    Off,
    Return,
    Sleep,
    Panic,
    Break,
    Print,
}
