using Etcd.Foundation;
using Etcd.Foundation.Files;
using Etcd.Foundation.Logging;
using Etcd.Foundation.Platform;
using Etcd.Hosting.Configuration;

namespace Etcd.Hosting;

/// <summary>Opens the outputs that <c>--log-outputs</c> names.</summary>
internal static class LogSetup
{
    /// <exception cref="IOException">A log file cannot be opened.</exception>
    public static Logger Open(ServerOptions options)
    {
        CheckFolders(options);
        Stream[] outputs = [.. options.LogOutputs.Select(name => OpenOutput(name, options))];
        var sink = new ZapSink(outputs, options.LogFormat == "console", isQueued: true);
        ProcessEnd.Exiting += () => sink.Drain(TimeSpan.FromSeconds(1));
        return new Logger(sink, options.LogLevel, TimeProvider.System);
    }

    /// <exception cref="IOException">A log file cannot be created.</exception>
    internal static void CheckFolders(ServerOptions options)
    {
        foreach (string name in options.LogOutputs.Where(static name => IsFile(name) && !FileStatus.IsStreamAt(name)))
        {
            string? folder = Path.GetDirectoryName(Path.GetFullPath(name));
            if (!Directory.Exists(folder))
                throw new IOException($"open {name}: no such file or directory");
            if (!Path.Exists(name) && AccessProblem.Find(folder) is { } denied)
                throw new IOException($"open {name}: permission denied: {denied.Reason}");
        }
    }

    internal static bool IsFile(string output) => output is not ("default" or "stderr" or "stdout" or "systemd/journal");

    private static Stream OpenOutput(string name, ServerOptions options)
    {
        if (name == "stdout")
            return StandardStream.OpenOutput();
        if (!IsFile(name))
            return StandardStream.OpenError(); // systemd writes standard error to its journal.
        return options.EnableLogRotation && LogRotation.Parse(options.LogRotationConfigJson, out _) is { } rotation
            ? new RotatingFile(name, rotation, TimeProvider.System)
            : OpenFile(name);
    }

    /// <summary>Without a buffer, which would keep a rejected line and write it again before every later one.</summary>
    /// <remarks>Rotation renames the open file, for which Windows needs <see cref="FileShare.Delete"/>.</remarks>
    internal static FileStream OpenFile(string path) =>
        new(path, FileMode.Append, FileAccess.Write, FileShare.ReadWrite | FileShare.Delete, bufferSize: 0);
}
