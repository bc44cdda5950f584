using Etcd.Foundation.Platform;
using YamlDotNet.Core;
using YamlDotNet.Core.Events;

namespace Etcd.Settings;

/// <summary>A value of a YAML document, with the line that it stands in.</summary>
public abstract record YamlItem(long Line);

public sealed record YamlText(string Value, bool IsPlain, long Line) : YamlItem(Line)
{
    /// <summary>Nothing, or a word for nothing: the setting keeps its default.</summary>
    public bool IsNull => IsPlain && Value is "" or "~" or "null" or "Null" or "NULL";
}

public sealed record YamlList(IReadOnlyList<YamlItem> Items, long Line) : YamlItem(Line);

/// <summary>Pairs in the order of the file. A key that comes twice is in it once, with its last value, as Go's YAML reader has it.</summary>
public sealed record YamlMap(IReadOnlyList<(string Key, YamlItem Value)> Pairs, long Line) : YamlItem(Line)
{
    /// <summary>Keys that came twice, and where the second one stands.</summary>
    public IReadOnlyList<(string Key, long Line)> Repeated { get; init; } = [];
}

/// <summary>Builds the items of a document's first value. YamlDotNet's own tree refuses what Go's reader takes: repeated keys.</summary>
/// <remarks>Its limits count an alias as the value that it stands for, so whoever walks the items needs no limits of its own.</remarks>
public sealed class YamlReader
{
    public const int MaxDepth = 64, MaxValues = 100_000, MaxCharacters = 4 << 20;

    private const string MergeKey = "<<";

    private readonly Parser _parser;
    private readonly Dictionary<AnchorName, Anchored> _anchors = [];
    // The lists and maps around the present value, and the most that any value has had since the present one began.
    private int _depth, _deepest;
    private int _values, _characters;

    private YamlReader(string text) => _parser = new Parser(new StringReader(text));

    /// <returns>Null for an empty document.</returns>
    /// <exception cref="YamlException">That is not YAML, or it is beyond a limit (<see cref="YamlLimitException"/>).</exception>
    public static YamlItem? Read(string text)
    {
        var reader = new YamlReader(text);
        reader._parser.Consume<StreamStart>();
        return reader._parser.TryConsume<DocumentStart>(out _) ? reader.ReadItem() : null;
    }

    private YamlItem ReadItem()
    {
        if (_parser.Current is AnchorAlias alias)
            return ReadAlias(alias);
        (int values, int characters, int deepest) = (_values, _characters, _deepest);
        int levels = _parser.Current is SequenceStart or MappingStart ? 1 : 0;
        _deepest = 0;
        Count(values: 1, (_parser.Current as Scalar)?.Value.Length ?? 0, levels);
        _depth += levels;
        (AnchorName anchor, YamlItem item) = _parser.Current switch
        {
            SequenceStart start => (start.Anchor, ReadList()),
            MappingStart start => (start.Anchor, ReadMap()),
            _ => ReadText(),
        };
        _depth -= levels;
        if (!anchor.IsEmpty)
            _anchors[anchor] = new Anchored(item, _values - values, _characters - characters, _deepest - _depth);
        _deepest = Math.Max(_deepest, deepest);
        return item;
    }

    private YamlItem ReadAlias(AnchorAlias alias)
    {
        if (!_anchors.TryGetValue(alias.Value, out Anchored? known))
            throw new YamlException(alias.Start, alias.End, $"unknown anchor '{alias.Value}' referenced");
        Count(known.Values, known.Characters, known.Levels);
        _parser.MoveNext();
        return known.Item;
    }

    private void Count(int values, int characters, int levels)
    {
        (_values, _characters, _deepest) = (_values + values, _characters + characters, Math.Max(_deepest, _depth + levels));
        string? problem = _deepest > MaxDepth ? $"lists and maps are nested more than {MaxDepth} deep"
            : _values > MaxValues ? $"there are more than {MaxValues} keys and values, counting each use of an alias"
            : _characters > MaxCharacters ? $"the values have more than {MaxCharacters} characters, counting each use of an alias"
            : null;
        if (problem is not null)
            throw new YamlLimitException(_parser.Current!.Start, problem);
    }

    private (AnchorName Anchor, YamlItem Item) ReadText()
    {
        Scalar scalar = _parser.Consume<Scalar>();
        if (!Os.IsUnix && scalar.Style == ScalarStyle.DoubleQuoted && IsChangedPath(scalar.Value))
            throw new YamlException(scalar.Start, scalar.End, "an escape has put a control character into this path");
        // !!str and ! make a text of any word, and !!int and its like a plain word of a text in quotes.
        bool isPlain = scalar.Tag.IsEmpty ? scalar.Style == ScalarStyle.Plain : scalar.Tag.Value is not ("tag:yaml.org,2002:str" or "!");
        return (scalar.Anchor, new YamlText(scalar.Value, isPlain, scalar.Start.Line));
    }

    /// <summary>Recognizes <c>"C:\temp\new"</c>, which has a tab and a line break. Windows allows neither in a path.</summary>
    private static bool IsChangedPath(string value) =>
        (value is [_, ':', ..] || value.StartsWith("file:", StringComparison.Ordinal)) && value.Any(char.IsControl);

    private YamlItem ReadList()
    {
        long line = _parser.Consume<SequenceStart>().Start.Line;
        List<YamlItem> items = [];
        while (!_parser.TryConsume<SequenceEnd>(out _))
            items.Add(ReadItem());
        return new YamlList(items, line);
    }

    private YamlItem ReadMap()
    {
        long line = _parser.Consume<MappingStart>().Start.Line;
        List<(string Key, YamlItem Value)> pairs = [], merged = [];
        List<(string, long)> repeated = [];
        Dictionary<string, int> lastPlaces = new(StringComparer.Ordinal);
        while (!_parser.TryConsume<MappingEnd>(out _))
        {
            YamlItem keyItem = ReadItem();
            string key = keyItem is YamlText { Value: var text } ? text : throw new YamlException($"line {keyItem.Line}: a key must be a word");
            YamlItem value = ReadItem();
            if (key == MergeKey && keyItem is YamlText { IsPlain: true } && value is YamlMap other)
            {
                merged.AddRange(other.Pairs);
                continue;
            }
            if (lastPlaces.ContainsKey(key))
                repeated.Add((key, keyItem.Line));
            lastPlaces[key] = pairs.Count;
            pairs.Add((key, value));
        }
        // What the map says itself wins over what it merges.
        merged.RemoveAll(pair => lastPlaces.ContainsKey(pair.Key));
        return new YamlMap([.. merged, .. pairs.Where((pair, place) => lastPlaces[pair.Key] == place)], line) { Repeated = repeated };
    }

    /// <summary>A value that has an anchor, and what each alias of it adds to the document.</summary>
    private sealed record Anchored(YamlItem Item, int Values, int Characters, int Levels);
}

/// <summary>The text may well be YAML, but it is larger or deeper than <see cref="YamlReader"/> allows.</summary>
public sealed class YamlLimitException(Mark place, string problem) : YamlException(place, place, problem);
