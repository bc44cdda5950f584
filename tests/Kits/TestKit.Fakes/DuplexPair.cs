using System.IO.Pipelines;

namespace Etcd.TestKit.Fakes;

/// <summary>Two ends of a connection without sockets.</summary>
public sealed class DuplexPair
{
    public DuplexPair()
    {
        var options = new PipeOptions(useSynchronizationContext: false);
        Pipe toServer = new(options), toClient = new(options);
        Client = new End(toClient.Reader, toServer.Writer);
        Server = new End(toServer.Reader, toClient.Writer);
    }

    public IDuplexPipe Client { get; }

    public IDuplexPipe Server { get; }

    private sealed record End(PipeReader Input, PipeWriter Output) : IDuplexPipe;
}
