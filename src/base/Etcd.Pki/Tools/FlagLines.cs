using Etcd.Cli;

namespace Etcd.Pki.Tools;

/// <summary>The flags in cfssl's help.</summary>
internal static class FlagLines
{
    /// <summary>One line per flag: <c>  -name=default: what it is</c>.</summary>
    public static string Describe(FlagSet flags, IEnumerable<string> names) =>
        string.Concat(names.Select(name => flags.Find(name)!).Select(static flag => $"  -{flag.Name}={(flag.DefaultText.Length == 0 ? "\"\"" : flag.DefaultText)}: {flag.Usage}\n"));
}
