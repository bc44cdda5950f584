using System.Text;
using Etcd.Certificates.Errors;
using Etcd.Certificates.Files;
using Etcd.Foundation;
using Etcd.Pki.Managed;

namespace Etcd.Enrollment.Joining;

/// <summary>The endpoints in root's <c>etcdctl.env</c> on a member (docs/operate/members.md#the-endpoints-of-etcdctlenv).</summary>
/// <remarks>Root's shell runs that file, so the packaged service must not be able to write it. There it reads a list that the service
/// can write.</remarks>
/// <param name="clientFolder">Has root's certificate, and is beside <c>etcdctl.env</c>.</param>
internal sealed class OperatorEndpoints(string clientFolder)
{
    private const string Assignment = "export ETCDCTL_ENDPOINTS=";

    public string SettingsFile { get; } = Path.Combine(Path.GetDirectoryName(clientFolder)!, "etcdctl.env");

    public string ListFile { get; } = Path.Combine(clientFolder, "endpoints");

    /// <summary>The line of <see cref="SettingsFile"/> that reads <see cref="ListFile"/>.</summary>
    public string ReadingLine => ShellLine.Of($"if [ -s {ListFile} ]; then ETCDCTL_ENDPOINTS=\"$(cat {ListFile})\"; fi");

    public static string LineOf(IEnumerable<string> urls) => Assignment + ShellLine.Of($"{string.Join(',', urls)}");

    /// <exception cref="PkiException">It cannot be written.</exception>
    public void WriteList(IEnumerable<string> urls) => ManagedFiles.Real.WritePublic(ListFile, $"{string.Join(',', urls)}\n");

    /// <param name="isWritable">The member may write <see cref="SettingsFile"/>.</param>
    /// <exception cref="PkiException">A file cannot be written.</exception>
    public void Create(IReadOnlyList<string> urls, bool isWritable)
    {
        WriteList(urls);
        string text = ShellLine.Of($"""
            # Makes etcdctl act as root: . {SettingsFile}
            {LineOf(urls):ready}
            export ETCDCTL_CACERT={Path.Combine(clientFolder, "ca.pem")}
            export ETCDCTL_CERT={Path.Combine(clientFolder, "client.pem")}
            export ETCDCTL_KEY={Path.Combine(clientFolder, "client-key.pem")}

            """);
        AtomicFile.WriteReadOnly(SettingsFile, Encoding.UTF8.GetBytes(isWritable ? text : $"{text}{ReadingLine}\n"), AtomicFile.PublicMode);
    }

    /// <param name="urls">The member's own comes first. A line that begins with another is the operator's, and stays.</param>
    /// <exception cref="PkiException">A file cannot be written.</exception>
    public void Update(IReadOnlyList<string> urls)
    {
        if (urls.Count == 0 || !File.Exists(SettingsFile))
            return;
        WriteList(urls);
        string[] lines = InputFile.ReadText(SettingsFile).Split('\n');
        int at = Array.FindIndex(lines, line => line.StartsWith(Assignment, StringComparison.Ordinal)
            && line[Assignment.Length..].Trim('\'').Split(',')[0].Equals(urls[0], StringComparison.OrdinalIgnoreCase));
        if (at < 0 || lines[at] == LineOf(urls) || lines.Contains(ReadingLine))
            return;
        lines[at] = LineOf(urls);
        AtomicFile.Write(SettingsFile, Encoding.UTF8.GetBytes(string.Join('\n', lines)), AtomicFile.PublicMode);
    }
}
