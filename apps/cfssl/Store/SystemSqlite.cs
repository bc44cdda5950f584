using System.Reflection;
using System.Runtime.InteropServices;
using Etcd.Certificates.Errors;
using Etcd.Foundation.Platform;
using SQLitePCL;

namespace Cfssl.Store;

/// <summary>Uses the SQLite library of this machine, so that cfssl is one file and gets the distribution's security fixes.</summary>
internal static class SystemSqlite
{
    /// <summary>Windows and macOS would search the working directory for a bare name.</summary>
    private static readonly string[] s_names = Os.Name switch
    {
        "windows" => [Path.Join(Environment.SystemDirectory, "winsqlite3.dll")],
        "darwin" => ["/usr/lib/libsqlite3.dylib"],
        _ => ["libsqlite3.so.0", "libsqlite3.so"],
    };

    private static readonly Lazy<nint> s_library = new(Load);

    /// <summary>Call before the first connection.</summary>
    /// <exception cref="PkiException">11000: the machine has no SQLite.</exception>
    public static void Ensure()
    {
        if (s_library.Value == 0)
        {
            throw new PkiException(
                PkiErrorCategory.CertificateStore, PkiReason.Unknown, "the SQLite library (libsqlite3) is not installed",
                "-db-config needs it: apt-get install libsqlite3-0, dnf install sqlite-libs or apk add sqlite-libs");
        }
    }

    private static nint Load()
    {
        nint library = 0;
        Assembly driver = typeof(SQLite3Provider_e_sqlite3).Assembly;
        if (!Array.Exists(s_names, name => NativeLibrary.TryLoad(name, out library)))
            return 0;
        // The driver asks for its own build of SQLite by the name of e_sqlite3.
        NativeLibrary.SetDllImportResolver(driver, (_, _, _) => library);
        raw.SetProvider(new SQLite3Provider_e_sqlite3());
        return library;
    }
}
