using System.ComponentModel;
using System.Diagnostics;
using System.Runtime.InteropServices;
using System.Runtime.Versioning;

namespace Etcd.Foundation.Platform;

/// <summary>A program that gets its arguments and variables as bytes. <see cref="Process"/> can pass only UTF-8.</summary>
/// <remarks>It shares the standard streams and the working directory of this process.</remarks>
[SupportedOSPlatform("linux")]
public static class RawChild
{
    private const int NotFound = 2, Interrupted = 4; // ENOENT, EINTR

    /// <param name="paths">The places where the program may be; the first that can be started is.</param>
    /// <param name="arguments">The first is the program's name.</param>
    /// <param name="variables">Each is <c>NAME=value</c>.</param>
    /// <returns>Its process id, and its exit code or 128 plus the signal that ends it.</returns>
    /// <exception cref="Win32Exception">It cannot be started.</exception>
    public static (int Id, Task<int> Exit) Start(IEnumerable<byte[]> paths, IEnumerable<byte[]> arguments, IEnumerable<byte[]> variables)
    {
        nint[] words = [.. arguments.Select(Copy), 0], environment = [.. variables.Select(Copy), 0];
        int id = 0, error = NotFound;
        foreach (byte[] path in paths)
        {
            if ((error = LinuxLibc.posix_spawn(out id, [.. path, 0], fileActions: 0, attributes: 0, words, environment)) == 0)
                break;
        }
        foreach (nint text in words.Concat(environment))
            Marshal.FreeHGlobal(text);
        return error != 0
            ? throw new Win32Exception(error)
            : (id, Task.Factory.StartNew(() => Wait(id), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default));
    }

    /// <summary>Kills it and its descendants.</summary>
    public static void Kill(int id)
    {
        try
        {
            using var child = Process.GetProcessById(id);
            child.Kill(entireProcessTree: true);
        }
        catch (ArgumentException)
        {
            // It has just ended.
        }
    }

    private static nint Copy(byte[] bytes)
    {
        nint text = Marshal.AllocHGlobal(bytes.Length + 1);
        Marshal.Copy([.. bytes, (byte)0], 0, text, bytes.Length + 1);
        return text;
    }

    private static int Wait(int id)
    {
        int status;
        while (LinuxLibc.waitpid(id, out status, options: 0) < 0)
        {
            if (Marshal.GetLastPInvokeError() != Interrupted)
                throw new IOException($"the exit code of process {id} is unknown: {Marshal.GetLastPInvokeErrorMessage()}");
        }
        int signal = status & 0x7f;
        return signal == 0 ? (status >> 8) & 0xff : 128 + signal;
    }
}
