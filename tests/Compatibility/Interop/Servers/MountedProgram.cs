using Etcd.TestKit;

namespace Interop.Servers;

/// <summary>Programs that see another /etc/resolv.conf than the rest of the machine; only root can start them.</summary>
internal static class MountedProgram
{
    /// <param name="folder">Gets the script that is returned.</param>
    /// <param name="program">What to start.</param>
    /// <param name="resolver">The file to mount in the place of resolv.conf.</param>
    /// <returns>A program that takes the same arguments.</returns>
    public static string Wrap(TempDirectory folder, string program, string resolver)
    {
        string unshare = RealTool.Require("unshare", "util-linux"), script = folder.Combine(Guid.NewGuid().ToString("N"));
        Executable.Write(script, $"#!/bin/sh\nexec {unshare} -m sh -c 'mount --bind {resolver} /etc/resolv.conf && exec {program} \"$@\"' sh \"$@\"\n");
        return script;
    }
}
