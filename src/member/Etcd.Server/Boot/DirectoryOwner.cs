using System.Globalization;
using Etcd.Foundation.Files;
using Etcd.Foundation.Logging;

namespace Etcd.Server.Boot;

/// <summary>Another process that runs on this member's data directory. It is waited for before the start looks at its files, because looking also tidies up.</summary>
internal sealed class DirectoryOwner(IFileSystem files, MemberOptions options, TimeProvider clock, Logger log)
{
    /// <summary>A process that was just told to stop needs a moment; longer is a mistake to report. etcd waits for ever.</summary>
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan s_retry = TimeSpan.FromMilliseconds(50);

    /// <param name="process">The owner's id, if it is known.</param>
    public static string Fix(int? process) => process is { } id
        ? string.Create(CultureInfo.InvariantCulture, $"another etcd process uses this data directory; stop it first (kill {id}), or choose another with --data-dir")
        : "another etcd process uses this data directory; stop it first, or choose another with --data-dir";

    /// <exception cref="BootException">It still runs after ten seconds.</exception>
    public async Task WaitForEndAsync(CancellationToken cancellationToken)
    {
        if (!IsRunning())
            return;
        int? process = files.FindLockHolder(options.DatabasePath);
        log.Warn(
            "waiting for another process to release the lock of the data directory",
            ("path", options.DatabasePath), ("pid", process), ("for-at-most", s_patience), ("cure", Fix(process)));
        long began = clock.GetTimestamp();
        do
        {
            if (clock.GetElapsedTime(began) >= s_patience)
                throw new BootException($"database file {options.DatabasePath} is locked by another process", Fix(files.FindLockHolder(options.DatabasePath)));
            await Task.Delay(s_retry, clock, cancellationToken);
        }
        while (IsRunning());
        log.Info("the lock of the data directory is free", ("waited", clock.GetElapsedTime(began)));
    }

    private bool IsRunning()
    {
        if (!files.FileExists(options.DatabasePath))
            return false;
        using IFile database = files.OpenFile(options.DatabasePath, FileOpenMode.ReadWrite);
        return !database.TryLock(FileLockKind.FlockExclusive);
    }
}
