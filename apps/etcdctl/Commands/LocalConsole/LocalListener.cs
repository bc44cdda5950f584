using System.Net;
using System.Net.Sockets;
using Etcd.Cli;

namespace Etcdctl.Commands.LocalConsole;

/// <summary>HTTP on 127.0.0.1, with the runtime's own listener: ASP.NET would be loaded for every other command too.</summary>
internal sealed class LocalListener : IDisposable
{
    /// <summary>A browser has six connections. The rest is for streams whose page has left, until that is noticed.</summary>
    private const int MostRequests = 256;

    private readonly HttpListener _listener = new();

    /// <param name="port">0 for a free one.</param>
    /// <exception cref="ExitException">The port cannot be used.</exception>
    public LocalListener(int port)
    {
        try
        {
            Port = port > 0 ? port : FindFreePort();
            _listener.Prefixes.Add($"http://127.0.0.1:{Port}/");
            _listener.Start();
        }
        catch (Exception problem) when (problem is HttpListenerException or SocketException)
        {
            throw new ExitException(ExitCode.Error, $"cannot listen on 127.0.0.1:{Port}: {problem.Message}; --port=0 takes a free port");
        }
    }

    public int Port { get; }

    /// <summary>Returns when it is cancelled.</summary>
    public async Task ServeAsync(Func<HttpListenerContext, CancellationToken, Task> handler, CancellationToken cancellationToken)
    {
        var running = new List<Task>();
        try
        {
            while (true)
            {
                HttpListenerContext context = await _listener.GetContextAsync().WaitAsync(cancellationToken);
                running.RemoveAll(static request => request.IsCompleted);
                running.Add(RespondAsync(context, handler, cancellationToken));
                if (running.Count >= MostRequests)
                    await Task.WhenAny(running).WaitAsync(cancellationToken);
            }
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            // Ctrl-C is how the command ends.
        }
    }

    public void Dispose() => _listener.Close();

    private static async Task RespondAsync(
        HttpListenerContext context, Func<HttpListenerContext, CancellationToken, Task> handler, CancellationToken cancellationToken)
    {
        try
        {
            // The listener may write the head of a response although the handler has failed.
            context.Response.StatusCode = (int)HttpStatusCode.BadGateway;
            await handler(context, cancellationToken);
            context.Response.Close();
        }
        catch (Exception)
        {
            // The page or the member has left in the middle of a response. A page that is still there reports that.
            context.Response.Abort();
        }
    }

    /// <summary>The listener does not take port 0. If another program gets the port in between, its start fails.</summary>
    private static int FindFreePort()
    {
        using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        socket.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        return ((IPEndPoint)socket.LocalEndPoint!).Port;
    }
}
