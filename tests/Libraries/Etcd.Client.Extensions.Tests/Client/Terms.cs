using System.Threading.Channels;

namespace Etcd.Client.Extensions.Tests.Client;

/// <summary>Work of a leader. It reports each start, and ends when the test says so.</summary>
internal sealed class Terms : ILeaderWork
{
    private readonly Channel<Term> _started = Channel.CreateUnbounded<Term>();

    public bool HasStarted => _started.Reader.Count > 0;

    public Task<Term> NextAsync() => _started.Reader.ReadAsync().Soon();

    public Task RunAsync(IEtcdOwnership leadership, CancellationToken cancellationToken)
    {
        var term = new Term(leadership, new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously), cancellationToken);
        _started.Writer.TryWrite(term);
        return term.End.Task;
    }
}

internal sealed record Term(IEtcdOwnership Leadership, TaskCompletionSource End, CancellationToken Token)
{
    public async Task EndWhenCancelledAsync()
    {
        await Waiting.CancelledAsync(Token);
        End.SetCanceled(Token);
    }
}
