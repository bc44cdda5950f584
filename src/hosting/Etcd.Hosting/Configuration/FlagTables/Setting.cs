using Etcd.Foundation;
using Etcd.Foundation.Logging;

namespace Etcd.Hosting.Configuration.FlagTables;

/// <summary>One setting: its flag <c>--name</c>, its variable <c>ETCD_NAME</c>, its help and how it is read.</summary>
/// <param name="Name">Without dashes.</param>
/// <param name="Section">Heading in the help text.</param>
/// <param name="Kind">What its values look like.</param>
/// <param name="Default">As the help prints it.</param>
/// <param name="Help">One or more lines.</param>
/// <param name="Set">Puts a value into the options. Returns null, or why the value is refused
/// (<c>parse error</c> for what Go's flag package refuses).</param>
internal sealed record Setting(string Name, string Section, SettingKind Kind, string Default, string Help, Func<ServerOptions, string, string?> Set)
{
    /// <summary>All values that a <see cref="SettingKind.Choice"/> has; else empty.</summary>
    public IReadOnlyList<string> Words { get; init; } = [];

    /// <summary>What to write instead of an old name that still works; null for a name in use.</summary>
    public string? Replacement { get; init; }

    /// <summary>The flag that this one is another name of: one start cannot set both. Null for all others.</summary>
    public string? Twin { get; init; }

    /// <summary>Why this server takes the flag and does nothing with it; null if it has an effect. A value other than the default brings a warning
    /// that says so.</summary>
    public string? NoEffect { get; init; }

    /// <summary>More to say about a value; null for nothing.</summary>
    public Func<string, string?>? Remark { get; init; }

    /// <summary>Nobody may read the value, not even in the log.</summary>
    public bool IsSecret { get; init; }

    /// <summary>A value as the log and messages show it.</summary>
    public string Show(string value) => IsSecret ? Secrets.Hidden : Secrets.HideLogins(value);

    /// <summary>First etcd release with the flag, if that is after 3.3; <see cref="OnlyHere"/> for ours.</summary>
    public string Since { get; init; } = "";

    /// <summary>Last etcd release with the flag; empty if 3.7 still has it.</summary>
    public string Until { get; init; } = "";

    /// <summary>For <see cref="Since"/>: no etcd in Go has the flag.</summary>
    public const string OnlyHere = "here";

    public string Variable { get; } = SettingsValue.VariableOf(Name);

    /// <summary>A value may be left out on the command line.</summary>
    public bool IsBool => Kind == SettingKind.Bool;

    /// <summary><see cref="Set"/>, for a value that the operator has given.</summary>
    public string? Give(ServerOptions options, string value)
    {
        string? rejection = Set(options, value);
        if (rejection is null)
            options.Given[Twin ?? Name] = value;
        return rejection;
    }

    /// <summary>Why the value has no effect here; null if it has one, or if it asks for what happens anyway.</summary>
    public string? WhyIdle(string value)
    {
        if (Remark is not null)
            return Remark(value);
        bool isDefault = value == Default || (IsBool && FlagValues.ParseBool(value) == FlagValues.ParseBool(Default));
        return NoEffect is null || isDefault ? null : $"it has no effect here: {NoEffect}";
    }
}
