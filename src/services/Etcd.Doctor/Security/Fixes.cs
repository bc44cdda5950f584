using Etcd.Doctor.Facts;
using Etcd.Doctor.Security.Rules;
using Etcd.Foundation;
using Etcd.Foundation.Remedies;
using Etcd.Protocol.Security;

namespace Etcd.Doctor.Security;

/// <summary>The fixes that several rules share.</summary>
internal static class Fixes
{
    public const string MakeFolder = "mkdir -p /etc/etcd", HardeningGuide = "docs/secure/harden.md";

    private const string ServiceSettings = "/etc/etcd/etcd.conf";

    /// <summary>Commands for the member's machine.</summary>
    public static Fix Local(string advice, IEnumerable<string> commands) => new(advice, string.Join(" && ", commands)) { IsLocal = true };

    /// <summary>Changes settings where this member reads them. Only the packaged service can be restarted by a command: of any other
    /// process, nobody knows what starts it.</summary>
    /// <param name="process">Null if the member has not said how it was started.</param>
    /// <param name="prepare">Commands that must run first.</param>
    public static Fix Set(ProcessFacts? process, Setting[] settings, params string[] prepare) =>
        Describe(process, settings, prepare) with { Restarts = true };

    private static Fix Describe(ProcessFacts? process, Setting[] settings, string[] prepare)
    {
        string flags = string.Join(' ', settings.Select(static setting => $"--{setting.Flag}={setting.Value}"));
        string then = prepare.Length > 0 ? "run the command, then " : "";
        if (process is { ConfigFile.Length: > 0 })
        {
            string keys = string.Join(" and ", settings.Select(static setting => $"\"{setting.ConfigKey}: {setting.YamlValue}\""
                + (setting.ConfigSection.Length > 0 ? $" under {setting.ConfigSection}" : "")));
            return Local($"{then}set {keys} in {process.ConfigFile} and restart the member", prepare);
        }
        if (process is not { IsPackagedService: true } || settings.Any(setting => process.Flags.Contains(setting.Flag)))
            return Local($"{then}restart the member with {flags}", prepare);
        // The empty line is for a file without a final line break. A new file is private, because a bucket's secret may follow.
        string lines = string.Join(' ', settings.Select(static setting => $"{setting.Variable}={setting.ShellValue}"));
        return Local(
            $"set {flags}",
            [.. prepare.Union([MakeFolder], StringComparer.Ordinal),
                ShellLine.Of($"(umask 077 && printf '%s\\n' '' {lines:ready} >>{ServiceSettings})"),
                "etcd check", SystemdService.Command("restart")]);
    }

    /// <summary>Certificates for every member. No single command can move a running cluster to them.</summary>
    public static Fix AddTls(Inspection cluster)
    {
        const string Guide = "\"Add TLS to a running cluster\" of docs/secure/security-check.md";
        SecurityFactsResponse[] reports = [.. cluster.Facts.Members.Select(static one => one.Report).OfType<SecurityFactsResponse>()];
        // A second CA would cut off the members that already have the first.
        if (reports.Any(static report => HasMutualTls(report.Client) && HasMutualTls(report.Peer)))
            return new Fix($"keep the CAs that are in use, and complete steps 2 to 4 in {Guide}");
        return cluster.Facts.Members.Any(UsesTls)
            ? ReplaceCertificates(cluster)
            : CreateCertificates(cluster, $"create certificates, and install them as in {Guide}");

        static bool HasMutualTls(TlsFacts tls) => tls is { IsGenerated: false, TrustedCaFile.Length: > 0 } && TransportRules.ServesTls(tls);

        static bool UsesTls(InspectedMember one) =>
            one.Member.PeerUrls.Concat(one.Member.ClientUrls).Any(static url => url.StartsWith("https:", StringComparison.Ordinal));
    }

    /// <summary>New CAs for a cluster that already uses TLS. Members with old and new certificates reject each other.</summary>
    public static Fix ReplaceCertificates(Inspection cluster) => cluster.Facts.Members.All(static one => one.Member.RenewsCertificates)
        ? new Fix("replace the CAs (docs/secure/pki.md)", cluster.Commands.Anywhere("pki", "rotate"))
        : CreateCertificates(
            cluster,
            "plan an outage: create certificates, give them to members and clients, and restart all members together, "
                + "as in \"Replace the certificates\" of docs/secure/security-check.md");

    private static Fix CreateCertificates(Inspection cluster, string advice)
    {
        IEnumerable<string> members = cluster.Facts.Members.Select(static one => one.Member)
            .Where(static member => member is { Name.Length: > 0, Machine.Length: > 0 })
            .Select(static member => $"{member.Name}={member.Machine.Trim('[', ']')}").Order(StringComparer.Ordinal);
        string list = string.Join(',', members);
        return new Fix(advice, list.Length > 0 ? ShellLine.Of($"etcdctl pki up --members {list} --out secure") : "");
    }

    public static IEnumerable<string> Paths(IEnumerable<FileFacts> files) =>
        files.Select(static file => file.Path).Distinct(StringComparer.Ordinal);
}

/// <summary>A flag of the server, with its new value.</summary>
internal sealed record Setting(string Flag, string Value)
{
    /// <summary>The value as a word of the shell.</summary>
    public string ShellValue { get; init; } = ShellLine.Of($"{Value}");

    /// <summary>Empty for the top level of the config file.</summary>
    public string ConfigSection { get; init; } = "";

    public string ConfigKey { get; init; } = Flag;

    public string YamlValue { get; init; } = Value.Length > 0 ? Value : "''";

    public string Variable => SettingsValue.VariableOf(Flag);
}
