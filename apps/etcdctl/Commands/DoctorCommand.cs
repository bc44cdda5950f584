using System.Globalization;
using System.Net.Security;
using System.Text;
using System.Text.Json;
using Etcd.Cli;
using Etcd.Client;
using Etcd.Doctor;
using Etcd.Doctor.Facts;
using Etcd.Doctor.Reading;
using Etcdctl.Cli;
using Etcdctl.Globals;

namespace Etcdctl.Commands;

/// <summary><c>doctor</c>: what is wrong with the cluster, and the command that mends it.</summary>
internal static class DoctorCommand
{
    private const int WarningCode = 1, ErrorCode = 2;

    public static Command Create() => new Command
    {
        Use = "doctor",
        Short = "Says what is wrong with the cluster, and which command fixes it",
        Long = """
            Asks every member of the cluster and reports what is wrong: members, quorum, versions, clocks, disks,
            quota, fragmentation, memory, alarms, certificates, leases, watchers and the archive. Each finding comes
            with a command that can be pasted into a shell. It changes nothing.

            Exit code 0: healthy; 1: warnings; 2: something does not work. --write-out=json is for programs.
            """,
        Group = CommandGroup.Maintenance,
        Run = RunAsync,
        CheckArguments = static arguments => arguments.Count == 0 ? null : "doctor command accepts no arguments",
    };

    private static async Task RunAsync(Invocation invocation)
    {
        bool writesJson = invocation.Globals.Text("write-out") switch
        {
            "json" => true,
            "simple" => false,
            _ => throw new ExitException(ExitCode.BadFeature, "doctor prints --write-out=simple or json"),
        };
        ClientSettings settings = ClientSettings.From(invocation);
        SslClientAuthenticationOptions? tls = settings.Tls.Load();
        using EtcdClient client = settings.Create(invocation.Terminal);
        TimeSpan limit = settings.CommandTimeout ?? TimeSpan.FromSeconds(5);
        using var reader = new MemberReader(tls, limit, TimeProvider.System, ClientSettings.ProxyOf(invocation.Terminal));
        ClusterFacts facts = await new ClusterSurvey(client, reader, limit, TimeProvider.System).AskAsync(settings.Endpoints, tls is not null, invocation.Interrupted);
        var diagnosis = Diagnosis.Of(facts, OwnWords(invocation));
        invocation.Terminal.Out.Write(writesJson ? ToJson(diagnosis) : ToText(diagnosis));
        if (!diagnosis.IsHealthy)
            invocation.ExitCode = diagnosis.Findings[0].Severity == Severity.Error ? ErrorCode : WarningCode;
    }

    /// <summary>How this user calls the program, so that advised commands reach the same cluster. Variables stay set, and passwords are not repeated.</summary>
    private static string[] OwnWords(Invocation invocation)
    {
        var words = new List<string> { "etcdctl" };
        foreach (string name in new[] { "cacert", "cert", "key", "insecure-skip-tls-verify", "insecure-transport", "user" })
        {
            string variable = "ETCDCTL_" + name.Replace('-', '_').ToUpperInvariant();
            string value = name.StartsWith("insecure", StringComparison.Ordinal)
                ? invocation.Globals.IsOn(name) ? "true" : "false"
                : invocation.Globals.Text(name);
            if (invocation.Globals.IsChanged(name) && invocation.Terminal.Environment.GetValueOrDefault(variable) != value)
                words.Add($"--{name}={(name == "user" ? value.Split(':')[0] : value)}");
        }
        return [.. words];
    }

    private static string ToJson(Diagnosis diagnosis)
    {
        using var text = new MemoryStream();
        using (var json = new Utf8JsonWriter(text))
            diagnosis.WriteTo(json);
        return Encoding.UTF8.GetString(text.ToArray()) + "\n";
    }

    private static string ToText(Diagnosis diagnosis)
    {
        if (diagnosis.IsHealthy)
            return Printable(diagnosis.Headline) + "\n";
        var text = new StringBuilder();
        foreach (Finding finding in diagnosis.Findings)
        {
            string since = finding.Since is { } began ? $", since {began.ToLocalTime().ToString("yyyy-MM-dd HH:mm", CultureInfo.InvariantCulture)}" : "";
            string where = finding.Machine.Length > 0 ? $"on {finding.Machine}: " : "";
            text.Append(CultureInfo.InvariantCulture, $"{(finding.Severity == Severity.Error ? "error" : "warning"),-9}{Printable(finding.What)}{since}\n{"",-9}{Printable(where)}{Printable(finding.Cure)}\n");
        }
        return text.ToString();
    }

    // Names come from the cluster, and a terminal obeys control characters.
    private static string Printable(string text) => string.Concat(text.Select(static character => char.IsControl(character) ? '�' : character));
}
