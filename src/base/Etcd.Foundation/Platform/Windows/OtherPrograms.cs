using Etcd.Foundation.Files;

namespace Etcd.Foundation.Platform;

/// <summary>Waits for virus scanners, indexers and backups, which open new files for a moment and keep everybody else from them.</summary>
internal static class OtherPrograms
{
    private const int PatienceMilliseconds = 2000, PauseMilliseconds = 20;

    // ERROR_SHARING_VIOLATION, and ERROR_ACCESS_DENIED, which is an IOException only for a folder that is renamed.
    private const int FileInUse = unchecked((int)0x80070020), FolderInUse = unchecked((int)0x80070005);

    public static void WaitFor(Action change) => WaitFor(() =>
    {
        change();
        return 0;
    });

    public static T WaitFor<T>(Func<T> change)
    {
        for (int waited = 0; ; waited += PauseMilliseconds)
        {
            try
            {
                return change();
            }
            catch (IOException busy) when (busy.HResult is FileInUse or FolderInUse)
            {
                if (waited >= PatienceMilliseconds)
                    throw new FileInUseException(busy);
                Thread.Sleep(PauseMilliseconds);
            }
        }
    }
}
