using Etcd.Pki.Text;
using Etcd.Protocol.Security;

namespace Etcd.Doctor.Security;

/// <summary>The fixes that several rules share.</summary>
internal static class Fixes
{
    public const string MakeFolder = "mkdir -p /etc/etcd";

    private const string ServiceSettings = "/etc/etcd/etcd.conf";

    /// <summary>Commands for the member's machine.</summary>
    public static Fix Local(string advice, IEnumerable<string> commands) => new(advice, string.Join(" && ", commands)) { IsLocal = true };

    /// <summary>Changes settings where this member reads them. Only the packaged service can be restarted by a command: of any other
    /// process, nobody knows what starts it.</summary>
    /// <param name="process">Null if the member has not said how it was started.</param>
    /// <param name="prepare">Commands that must run first.</param>
    public static Fix Set(ProcessFacts? process, Setting[] settings, params string[] prepare)
    {
        string flags = string.Join(' ', settings.Select(static setting => $"--{setting.Flag}={setting.Value}"));
        string then = prepare.Length > 0 ? "run the command, then " : "";
        if (process is { ConfigFile.Length: > 0 })
        {
            string keys = string.Join(" and ", settings.Select(static setting => $"\"{setting.ConfigKey}: {setting.YamlValue}\""));
            return Local($"{then}set {keys} in {process.ConfigFile} and restart the member", prepare);
        }
        if (process is not { IsPackagedService: true } || settings.Any(setting => process.Flags.Contains(setting.Flag)))
            return Local($"{then}restart the member with {flags}", prepare);
        // The empty line is for a file without a final line break.
        string lines = string.Join(' ', settings.Select(static setting => $"{setting.Variable}={setting.ShellValue}"));
        return Local(
            $"set {flags}, on one member at a time",
            [.. prepare.Union([MakeFolder], StringComparer.Ordinal), $"printf '%s\\n' '' {lines} >>{ServiceSettings}",
                "systemctl restart etcd"]);
    }

    /// <summary>Certificates for every member. No single command can move a running cluster to them.</summary>
    public static Fix AddTls(Inspection cluster)
    {
        IEnumerable<string> members = cluster.Facts.Members.Select(static one => one.Member)
            .Where(static member => member is { Name.Length: > 0, Machine.Length: > 0 })
            .Select(static member => $"{member.Name}={member.Machine.Trim('[', ']')}").Order(StringComparer.Ordinal);
        const string Advice =
            "create certificates, and install them as in \"Add TLS to a running cluster\" of docs/secure/security-check.md";
        string list = string.Join(',', members);
        return new Fix(Advice, list.Length > 0 ? $"etcdctl pki up --members {ShellWord.Quote(list)} --out secure" : "");
    }

    public static string Paths(IEnumerable<FileFacts> files) =>
        string.Join(' ', files.Select(static file => ShellWord.Quote(file.Path)).Distinct(StringComparer.Ordinal));
}

/// <summary>A flag of the server, with its new value.</summary>
internal sealed record Setting(string Flag, string Value)
{
    /// <summary>The value as a word of the shell.</summary>
    public string ShellValue { get; init; } = ShellWord.Quote(Value);

    /// <summary>With its section, if it is in one.</summary>
    public string ConfigKey { get; init; } = Flag;

    public string YamlValue { get; init; } = Value.Length > 0 ? Value : "''";

    public string Variable => "ETCD_" + Flag.ToUpperInvariant().Replace('-', '_');
}
