using System.Net.Sockets;
using Etcd.Archive;
using Etcd.Audit;
using Etcd.Encryption;
using Etcd.Foundation;
using Etcd.Pki.Errors;
using Etcd.Server.Boot;
using Etcd.Settings;
using Etcd.Store.Auth;
using Etcd.Tls;

namespace Etcd.Hosting;

/// <summary>Turns whatever keeps a process from starting into one line: what, which path or flag, and the cure. Nothing else prints such a
/// failure, and no stack is printed.</summary>
public static class StartFailure
{
    public static BootException Explain(Exception problem) => problem switch
    {
        BootException known => known,
        TlsConfigException settings => new BootException(settings.Message, settings.Cure, cause: settings),
        PkiException files => new BootException(files.Message, files.Cure ?? "check the file that the message names", cause: files),
        KeyException key => new BootException(key.Message, key.Fix, cause: key),
        ArchiveException archive => new BootException(archive.Message, archive.Fix, cause: archive),
        AuditException audit => new BootException(audit.Message, audit.Fix, cause: audit),
        SettingsException settings => new BootException(settings.Message, "correct the file that the message names", cause: settings),
        AmbiguousNameException name => new BootException(name.Message, name.Fix, cause: name),
        SocketException or IOException or UnauthorizedAccessException => new BootException(problem.Message, "check the file or address that the message names", cause: problem),
        OutOfMemoryException => new BootException("out of memory", "give the process more memory (MemoryMax= in the unit file, the container's limit)", ProcessEnd.BrokenStatus, problem),
        _ => new BootException(
            $"unexpected {problem.GetType().Name}: {problem.Message}",
            "this is a fault of the server and not of its settings: please report this line; --log-level=debug adds where it happened",
            ProcessEnd.BrokenStatus,
            problem),
    };
}
