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
public sealed class YamlReader
{
    private const string MergeKey = "<<";

    private readonly Parser _parser;
    private readonly Dictionary<AnchorName, YamlItem> _anchors = [];

    private YamlReader(string text) => _parser = new Parser(new StringReader(text));

    /// <returns>Null for an empty document.</returns>
    /// <exception cref="YamlException">That is not YAML.</exception>
    public static YamlItem? Read(string text)
    {
        var reader = new YamlReader(text);
        reader._parser.Consume<StreamStart>();
        return reader._parser.TryConsume<DocumentStart>(out _) ? reader.ReadItem() : null;
    }

    private YamlItem ReadItem()
    {
        if (_parser.Current is AnchorAlias alias && _parser.MoveNext())
            return _anchors.TryGetValue(alias.Value, out YamlItem? known) ? known : throw new YamlException(alias.Start, alias.End, $"unknown anchor '{alias.Value}' referenced");
        (AnchorName anchor, YamlItem item) = _parser.Current switch
        {
            SequenceStart start => (start.Anchor, ReadList()),
            MappingStart start => (start.Anchor, ReadMap()),
            _ => ReadText(),
        };
        if (!anchor.IsEmpty)
            _anchors[anchor] = item;
        return item;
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
            if (pairs.RemoveAll(pair => pair.Key == key) > 0)
                repeated.Add((key, keyItem.Line));
            pairs.Add((key, value));
        }
        // What the map says itself wins over what it merges.
        pairs.InsertRange(0, merged.Where(pair => !pairs.Exists(own => own.Key == pair.Key)));
        return new YamlMap(pairs, line) { Repeated = repeated };
    }
}
