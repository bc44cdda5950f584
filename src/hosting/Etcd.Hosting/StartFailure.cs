using System.Net.Sockets;
using Etcd.Foundation;
using Etcd.Foundation.Remedies;
using Etcd.Server.Boot;
using Etcd.Settings;

namespace Etcd.Hosting;

/// <summary>Turns whatever keeps a process from starting into one line: what, which path or flag, and the fix. Nothing else prints such a
/// failure, and no stack is printed.</summary>
internal static class StartFailure
{
    public static BootException Explain(Exception problem) => problem switch
    {
        BootException known => known,
        FixableException known => new BootException(known.Message, known.FixOr("check the file that the message names"), cause: known),
        SettingsException settings => new BootException(settings.Message, "correct the file that the message names", cause: settings),
        SocketException or IOException or UnauthorizedAccessException => new BootException(problem.Message, "check the file or address that the message names", cause: problem),
        OutOfMemoryException => new BootException("out of memory", "give the process more memory (MemoryMax= in the unit file, the container's limit)", ProcessEnd.BrokenStatus, problem),
        _ => new BootException(
            $"unexpected {problem.GetType().Name}: {problem.Message}",
            "this is a fault of the server and not of its settings: please report this line; --log-level=debug adds where it happened",
            ProcessEnd.BrokenStatus,
            problem),
    };
}
