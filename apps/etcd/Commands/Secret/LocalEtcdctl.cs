using System.ComponentModel;
using System.Diagnostics;
using Etcd.App.Commands.Service;
using Etcd.Cli;
using Etcd.Foundation.Platform;

namespace Etcd.App.Commands.Secret;

/// <summary>Asks the cluster of the packaged service. A managed member has root's settings for etcdctl in a file, and for another member
/// the caller's variables count.</summary>
internal static class LocalEtcdctl
{
    private const string Settings = $"{PackagedService.Folder}/etcdctl.env";

    /// <returns>Null if the command succeeds, and otherwise what it has printed.</returns>
    public static async Task<string?> FindObjectionAsync(string[] arguments, CancellationToken cancellationToken)
    {
        try
        {
            ProgramResult etcdctl = await Programs.RunAsync(Prepare(arguments), [], cancellationToken);
            return etcdctl.ExitCode == ExitCode.Success ? null : $"{etcdctl.Text} {etcdctl.Error}".Trim();
        }
        catch (Win32Exception failure)
        {
            return failure.Message;
        }
    }

    private static ProcessStartInfo Prepare(string[] arguments)
    {
        ProcessStartInfo start = Programs.Prepare(Programs.OfThisPackage("etcdctl"), arguments);
        if (!File.Exists(Settings))
            return start;
        ProcessStartInfo shell = Programs.Prepare("/bin/sh", ["-c", $". {Settings}; exec \"$@\"", "sh", start.FileName, .. arguments]);
        foreach (string name in start.Environment.Keys.Where(static name => name.StartsWith("ETCDCTL_", StringComparison.Ordinal)))
            shell.Environment.Remove(name);
        return shell;
    }
}
