using System.Diagnostics;

namespace Etcd.App.Commands.Rehearsing;

/// <summary>Kills a child if this process is killed first. A shell waits for the end of a pipe that only this process holds.</summary>
/// <remarks>Without a shell, this process is probably the first of a container, whose end kills all others.</remarks>
internal sealed class OrphanGuard(Process child) : IDisposable
{
    private const string Shell = "/bin/sh";

    private readonly Process? _shell = !File.Exists(Shell) ? null : Process.Start(
        new ProcessStartInfo(Shell, ["-c", $"read -r _; kill -KILL {child.Id}"]) { RedirectStandardInput = true, UseShellExecute = false });

    public void Dispose()
    {
        _shell?.Kill();
        _shell?.Dispose();
    }
}
