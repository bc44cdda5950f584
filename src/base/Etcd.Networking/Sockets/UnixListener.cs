using System.Net.Sockets;
using Etcd.Foundation.Platform;

namespace Etcd.Networking.Sockets;

/// <summary>Binds unix sockets. A socket is a file there: a crash leaves it behind, and its path has a limit.</summary>
public static class UnixListener
{
    /// <exception cref="SocketException">Somebody listens there.</exception>
    /// <exception cref="IOException">The folder is missing, or something other than a socket has the name.</exception>
    public static Socket Bind(UnixDomainSocketEndPoint address)
    {
        string path = address.ToString();
        string? folder = Path.GetDirectoryName(Path.GetFullPath(path));
        if (folder is not null && !Directory.Exists(folder))
            throw new DirectoryNotFoundException($"the folder {folder} does not exist");
        if (Directory.Exists(path))
            throw new IOException($"{path} is a folder");
        if (File.Exists(path))
            RemoveLeftover(address, path);
        var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        try
        {
            socket.Bind(address);
            return socket;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    /// <summary>A process that was killed leaves its socket's file, which would block the name for ever.</summary>
    private static void RemoveLeftover(UnixDomainSocketEndPoint address, string path)
    {
        // Compat: Go's etcd removes whatever has the name. On Windows, a socket is known only by its lack of content.
        if (FileStatus.Read(path) is { } status ? !status.IsSocket : new FileInfo(path) is { Exists: true, Length: > 0 })
            throw new IOException($"{path} is a file that is not a socket");
        if (IsServed(address))
            throw new SocketException((int)SocketError.AddressAlreadyInUse);
        File.Delete(path);
    }

    private static bool IsServed(UnixDomainSocketEndPoint address)
    {
        using var probe = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        try
        {
            probe.Connect(address);
            return true;
        }
        catch (SocketException refused)
        {
            return refused.SocketErrorCode != SocketError.ConnectionRefused;
        }
    }
}
