using Etcd.Archive;
using Etcd.Archive.Stores;
using Etcd.Cli;

namespace Etcd.Restoring;

/// <summary>Opens an archive's store for a command, which waits for a busy bucket and says so on standard error.</summary>
internal static class CommandStores
{
    public static IObjectStore Open(string url, Terminal terminal) =>
        ObjectStores.OpenPatient(url, warning => ProgressLine.WarnFromAnyThread(terminal, warning));
}
