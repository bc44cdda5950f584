using System.Diagnostics;
using Etcd.Foundation;
using Etcd.Foundation.Platform;

namespace Etcd.App.Commands.Rehearse;

/// <summary>Kills a child if this process is killed first. A shell waits for the end of a pipe that only this process holds.</summary>
/// <remarks>Without a shell, this process is probably the first of a container, whose end kills all others.</remarks>
internal sealed class OrphanGuard(Process child) : IDisposable
{
    private const string Shell = "/bin/sh";

    private readonly Process? _shell = File.Exists(Shell) ? StartShell(child.Id) : null;

    public void Dispose()
    {
        _shell?.Kill();
        _shell?.Dispose();
    }

    private static Process? StartShell(int childId)
    {
        ProcessStartInfo start = Programs.Prepare(Shell, "-c", ShellLine.Of($"read -r _; kill -KILL {childId}"));
        start.RedirectStandardInput = true;
        return Process.Start(start);
    }
}
