using System.Collections.Concurrent;
using System.IO.Pipes;
using Etcd.Encryption;
using Etcd.Settings;
using Microsoft.Win32.SafeHandles;

namespace Etcd.Restoring;

/// <summary>Gives root's commands the credentials of the etcd service, without writing them to a file.</summary>
internal static class ServiceCredentials
{
    /// <summary>A pipe's path works only while its handle is open.</summary>
    private static readonly ConcurrentBag<SafePipeHandle> s_pipes = [];

    /// <returns>A path from which the credential can be read once; null if the service has none of that name.</returns>
    /// <exception cref="KeyException">It cannot be decrypted.</exception>
    public static string? FindPath(string name)
    {
        UnitCredential? credential = ServiceUnit.FindCredential(ServerLaunch.UsualUnit, name);
        if (credential is not { IsEncrypted: true })
            return credential?.Path;
        try
        {
            using var pipe = new AnonymousPipeServerStream(PipeDirection.Out);
            s_pipes.Add(pipe.ClientSafePipeHandle);
            pipe.Write(credential.Decrypt());
            return $"/proc/self/fd/{pipe.GetClientHandleAsString()}";
        }
        catch (SettingsException failure)
        {
            throw new KeyException(
                KeyError.Invalid, $"cannot decrypt {credential.Path}: {failure.Message}",
                "run this as root on the machine that made it, or give --encryption-key your copy of the key", failure);
        }
    }
}
