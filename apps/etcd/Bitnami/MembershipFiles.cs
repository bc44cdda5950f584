using Etcd.Foundation.Logging;
using Etcd.Store.AtRest;

namespace Etcd.App.Bitnami;

/// <summary>Keeps the files true by which Bitnami's images for chart 8 know a pod's member, so that such an image can come back.</summary>
internal static class MembershipFiles
{
    /// <summary>Beside the data directory. Some of their images empty that directory if this file reports a removal.</summary>
    private const string RemovalLog = "member_removal.log";

    /// <param name="memberId">Of a member that serves, so no earlier removal applies to its data.</param>
    public static void Update(string dataDirectory, ulong memberId, Logger log)
    {
        string removalLog = Path.GetFullPath(Path.Combine(dataDirectory, "..", RemovalLog));
        string idFile = Path.Combine(dataDirectory, MemberLayout.BitnamiMemberId), id = $"{memberId:x}\n";
        try
        {
            if (File.Exists(removalLog))
                File.Delete(removalLog);
            if (!File.Exists(idFile) || File.ReadAllText(idFile) != id)
                File.WriteAllText(idFile, id);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            log.Warn(
                "cannot update the files that Bitnami's image reads; that image could delete this pod's data", LogField.Error(failure),
                ("fix", "before you go back to that image, make the volume writable and delete this pod"));
        }
    }
}
