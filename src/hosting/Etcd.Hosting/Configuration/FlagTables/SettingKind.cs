namespace Etcd.Hosting.Configuration.FlagTables;

/// <summary>What the values of a flag look like.</summary>
internal enum SettingKind
{
    Text,
    Bool,
    Number,

    /// <summary>A whole number of milliseconds.</summary>
    Milliseconds,

    /// <summary>Go's notation (<c>1m30s</c>); in a config file also a number of nanoseconds.</summary>
    Duration,

    /// <summary>One of a few words.</summary>
    Choice,

    /// <summary>Texts with commas between them; in a config file also a list.</summary>
    List,

    /// <summary>URLs with commas between them.</summary>
    Urls,
}
