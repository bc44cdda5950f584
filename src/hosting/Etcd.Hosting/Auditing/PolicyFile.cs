using Etcd.Audit.Format;
using Etcd.Audit.Policies;
using Etcd.Audit.Records;
using Etcd.Server.Boot;
using Etcd.Settings;

namespace Etcd.Hosting.Auditing;

/// <summary>Reads <c>--audit-policy-file</c> (docs/secure/audit.md#policy). A word that it does not know is an error: a rule that is misread
/// would leave requests unrecorded, and nobody would notice.</summary>
internal sealed class PolicyFile
{
    private const string Fix = "correct the file, or start without --audit-policy-file to record all changes and rejections";

    private readonly string _path;

    private PolicyFile(string path) => _path = path;

    /// <exception cref="BootException">The file cannot be read or has a mistake.</exception>
    public static AuditPolicy Read(string path)
    {
        if (YamlFile.Read(path, out YamlMap? root) is { } problem)
            throw new BootException($"--audit-policy-file: {problem}", Fix);
        var file = new PolicyFile(path);
        if (root is null)
            throw new BootException($"--audit-policy-file: {path} has no rules", Fix);
        Dictionary<string, YamlItem> top = file.FieldsOf(root, "apiVersion", "kind", "metadata", "rules");
        if (top.GetValueOrDefault("kind") is { } kind and not YamlText { Value: "Policy" })
            throw file.Mistake(kind, "the kind must be Policy");
        if (top.GetValueOrDefault("rules") is not YamlList { Items.Count: > 0 } rules)
            throw file.Mistake(top.GetValueOrDefault("rules") ?? root,
                "expected 'rules:' and a list of rules, each beginning with '- level:'");
        return new AuditPolicy(rules.Items.Select(file.ReadRule));
    }

    private PolicyRule ReadRule(YamlItem item)
    {
        Dictionary<string, YamlItem> fields = FieldsOf(item, "level", "users", "verbs", "prefixes", "rejected");
        bool records = fields.GetValueOrDefault("level") switch
        {
            YamlText { Value: "Metadata" } => true,
            YamlText { Value: "None" } => false,
            YamlText { Value: "Request" or "RequestResponse" } level => throw Mistake(level, "values are never recorded; write Metadata"),
            var other => throw Mistake(other ?? item, "a rule needs 'level: Metadata' or 'level: None'"),
        };
        return new PolicyRule(records)
        {
            Users = TextsOf(fields, "users")?.Select(static user => user.Value).ToHashSet(StringComparer.Ordinal),
            Verbs = TextsOf(fields, "verbs")?.SelectMany(VerbsOf).ToHashSet(),
            Prefixes = TextsOf(fields, "prefixes")?.Select(PrefixOf).ToArray(),
            IsRejected = fields.GetValueOrDefault("rejected") switch
            {
                null => null,
                YamlText { Value: var text } when bool.TryParse(text, out bool value) => value,
                var other => throw Mistake(other, "'rejected' must be true or false"),
            },
        };
    }

    private Verb[] VerbsOf(YamlText text)
    {
        try
        {
            return Verbs.Named(text.Value);
        }
        catch (FormatException unknown)
        {
            throw Mistake(text, unknown.Message);
        }
    }

    private byte[] PrefixOf(YamlText text) => KeyText.ToBytes(text.Value) switch
    {
        [] or { Length: > Subject.MaxKeyBytes } => throw Mistake(text, $"a prefix has 1 to {Subject.MaxKeyBytes} bytes"),
        [.., (byte)'*'] => throw Mistake(text, @"a prefix is not a pattern; remove the *, or write \x2a if the keys have one"),
        var bytes => bytes,
    };

    /// <returns>Null if the rule does not have that condition.</returns>
    private YamlText[]? TextsOf(Dictionary<string, YamlItem> fields, string name) => fields.GetValueOrDefault(name) switch
    {
        null => null,
        YamlList { Items.Count: > 0 } list when list.Items.All(static item => item is YamlText { IsNull: false }) =>
            [.. list.Items.Cast<YamlText>()],
        var other => throw Mistake(other, $"'{name}' must be a list that is not empty, such as [a, b]; leave it out to match all"),
    };

    private Dictionary<string, YamlItem> FieldsOf(YamlItem item, params string[] known)
    {
        if (item is not YamlMap map)
            throw Mistake(item, "expected 'key: value' lines");
        if (map.Repeated is [var (repeated, line), ..])
            throw Mistake(new YamlText("", IsPlain: true, line), $"'{repeated}' comes twice; begin each rule with '- level:'");
        foreach ((string key, YamlItem value) in map.Pairs.Where(pair => !known.Contains(pair.Key)))
            throw Mistake(value, $"unknown field '{key}'; the fields here are {string.Join(", ", known)}");
        return map.Pairs.ToDictionary(static pair => pair.Key, static pair => pair.Value, StringComparer.Ordinal);
    }

    private BootException Mistake(YamlItem item, string problem) => new($"--audit-policy-file: {_path} line {item.Line}: {problem}", Fix);
}
