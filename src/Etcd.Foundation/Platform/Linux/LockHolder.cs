using System.Globalization;
using Etcd.Foundation.Files;

namespace Etcd.Foundation.Platform;

/// <summary>Finds the process that keeps a file locked, so that a refusal can name it.</summary>
internal static class LockHolder
{
    // "1: FLOCK  ADVISORY  WRITE 4711 08:01:131 0 EOF"; a waiting lock has "->" after the number.
    private const string Locks = "/proc/locks", Kind = "FLOCK";
    private const int KindField = 1, ProcessField = 4;

    /// <returns>Null if nobody holds the lock, or the system does not show who does: a process of another user or container.</returns>
    public static int? Find(string path)
    {
        if (!Os.IsLinux)
            return null;
        string wanted = RealFileSystem.Instance.ResolvePath(path);
        try
        {
            foreach (string line in File.ReadLines(Locks))
            {
                string[] fields = line.Split(' ', StringSplitOptions.RemoveEmptyEntries);
                if (fields.Length > ProcessField && fields[KindField] == Kind && int.TryParse(fields[ProcessField], CultureInfo.InvariantCulture, out int process) && HasOpen(process, wanted))
                    return process;
            }
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            return null;
        }
        return null;
    }

    private static bool HasOpen(int process, string path)
    {
        try
        {
            return Directory.EnumerateFiles($"/proc/{process.ToString(CultureInfo.InvariantCulture)}/fd")
                .Any(descriptor => File.ResolveLinkTarget(descriptor, returnFinalTarget: false)?.FullName == path);
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            return false; // It has ended, or belongs to somebody else.
        }
    }
}
