using System.Text;
using Etcd.Pki.Cluster;
using Etcd.Pki.Errors;
using Etcd.Pki.Files;

namespace Etcd.Pki.Managed;

/// <summary>Writes certificates and bundles.</summary>
internal static class PublicFile
{
    /// <summary>Replaces a file by a rename, whoever owns it: root may have written it last, and the server owns the folder.</summary>
    /// <returns>False if it has that text already.</returns>
    /// <exception cref="PkiException">It cannot be written.</exception>
    public static bool Write(string file, string text)
    {
        string target = Path.GetFullPath(file);
        try
        {
            target = File.ResolveLinkTarget(target, returnFinalTarget: true)?.FullName ?? target;
            if (InputFile.ReadText(target) == text)
                return false;
        }
        catch (Exception error) when (error is PkiException or IOException or UnauthorizedAccessException)
        {
            // Missing or unreadable, so it is written.
        }
        ClusterSetup.CreateFolder(Path.GetDirectoryName(target)!);
        AtomicFile.WriteReadOnly(target, Encoding.ASCII.GetBytes(text), AtomicFile.PublicMode);
        return true;
    }
}
