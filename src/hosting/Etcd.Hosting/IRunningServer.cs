namespace Etcd.Hosting;

/// <summary>What the process has become: a member (<see cref="EtcdServer"/>) or a v2 proxy. Disposing stops it in order.</summary>
internal interface IRunningServer : IAsyncDisposable
{
    const string Serving = "serving clients";

    /// <summary>One line for <c>systemctl status</c>: <see cref="Serving"/>, or the worst problem.</summary>
    string Status => Serving;

    /// <summary>Completes when the server stopped by itself: null, or what broke.</summary>
    Task<Exception?> Stopped { get; }

    /// <summary>A number that changes while the server makes progress. A server without a loop of its own makes progress as long as
    /// the process runs.</summary>
    long Pulse => Environment.TickCount64;
}
