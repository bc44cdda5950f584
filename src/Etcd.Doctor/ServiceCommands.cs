using Etcd.Pki.Text;

namespace Etcd.Doctor;

/// <summary>Adds a note to doctor's commands for the packaged service if the members may run without that service.</summary>
/// <remarks>A member that is down cannot say how it is started. The sign is the caller's certificate: <c>--dir DIR</c> puts it into
/// DIR/client, beside DIR/etcd.yaml. Other members may still be packaged, so the command stays.</remarks>
public static class ServiceCommands
{
    private const string PackagedSettings = "/etc/etcd/etcd.yaml";

    /// <param name="certificate">The path of the caller's certificate; empty for none.</param>
    public static Diagnosis Adapt(Diagnosis diagnosis, string certificate)
    {
        string settings = Path.GetFullPath(Path.Combine(certificate, "..", "..", "etcd.yaml"));
        if (certificate.Length == 0 || settings == PackagedSettings || !File.Exists(settings))
            return diagnosis;
        string note = "a member that was set up with --dir has no systemd unit: it logs to its standard error, and its command is "
            + $"`etcd --config-file DIR/etcd.yaml`, such as {ShellWord.Quote(settings)}";
        return diagnosis with { Findings = [.. diagnosis.Findings.Select(AddNote)] };

        Finding AddNote(Finding finding) =>
            NeedsUnit(finding.Cure) ? finding with { Fix = finding.Fix.Length == 0 ? note : $"{finding.Fix}; {note}" } : finding;
    }

    private static bool NeedsUnit(string command) =>
        command.Contains("systemctl ", StringComparison.Ordinal) || command.Contains("journalctl --unit", StringComparison.Ordinal);
}
