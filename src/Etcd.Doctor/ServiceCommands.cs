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
        return diagnosis with { Findings = [.. diagnosis.Findings.Select(AddNote)] };
    }

    private static Finding AddNote(Finding finding)
    {
        bool usesUnit = finding.Cure.Contains("systemctl ", StringComparison.Ordinal);
        if (!usesUnit && !finding.Cure.Contains("journalctl --unit", StringComparison.Ordinal))
            return finding;
        string note = "if the member was set up with --dir, "
            + (usesUnit ? "run `etcd --config-file DIR/etcd.yaml` instead of systemctl" : "read its standard error instead of the journal");
        return finding with { Fix = finding.Fix.Length == 0 ? note : $"{finding.Fix}; {note}" };
    }
}
