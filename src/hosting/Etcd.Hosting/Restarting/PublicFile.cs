using System.Text;
using Etcd.Certificates.Files;
using Etcd.Foundation.Platform;
using Etcd.Pki.Cluster;

namespace Etcd.Hosting.Restarting;

/// <summary>Writes root's files that the member reads to judge its next start: drop-ins, encrypted credentials, and the record of
/// <c>etcd check</c>. It ignores root's umask.</summary>
internal static class PublicFile
{
    private const UnixFileMode FolderMode =
        AtomicFile.PublicMode | UnixFileMode.UserExecute | UnixFileMode.GroupExecute | UnixFileMode.OtherExecute;

    public static void Write(string path, string text) => Write(path, Encoding.UTF8.GetBytes(text));

    /// <summary>A folder that exists keeps its mode.</summary>
    public static void Write(string path, byte[] content)
    {
        string folder = Path.GetDirectoryName(path)!;
        bool isNewFolder = !Directory.Exists(folder);
        ClusterSetup.CreateFolder(folder);
        AtomicFile.Write(path, content, AtomicFile.PublicMode);
        if (!Os.IsUnix)
            return;
        File.SetUnixFileMode(path, AtomicFile.PublicMode);
        if (isNewFolder)
            File.SetUnixFileMode(folder, FolderMode);
    }
}
