using Etcd.Protocol.Errors;
using Etcd.Server;
using Etcd.Simulation.Checkers;
using Etcd.Simulation.Cluster;
using Etcd.Simulation.Runs;
using Etcd.Simulation.Scheduling;

namespace Etcd.Simulation.Clients;

/// <summary>How a call ended for its caller.</summary>
internal enum CallFate
{
    Answered,

    /// <summary>Certainly without effect.</summary>
    Refused,

    /// <summary>No answer, or one that leaves open what happened.</summary>
    Unknown,
}

internal readonly record struct CallAnswer<T>(CallFate Fate, T? Value, EtcdError? Error = null);

/// <summary>Carries calls of clients to members and answers back. Each takes its time; either may get lost.</summary>
internal sealed class ClientNetwork(SimRandom chance, Findings findings)
{
    private static readonly TimeSpan s_fastest = TimeSpan.FromMicroseconds(50);
    private static readonly TimeSpan s_slowest = TimeSpan.FromMilliseconds(3);
    private static readonly EtcdError[] s_withoutEffect =
    [
        // Go's client takes a passed deadline as leave to repeat a write.
        EtcdError.DeadlineExceeded,
        EtcdError.TooManyRequests, EtcdError.RequestTooLarge, EtcdError.NoSpace, EtcdError.NotLeader, EtcdError.Compacted, EtcdError.FutureRevision,
        EtcdError.LeaseNotFound, EtcdError.MemberNotFound, EtcdError.MemberNotLearner, EtcdError.LearnerNotReady,
        EtcdError.NotSupportedForLearner, EtcdError.NotReady, EtcdError.NotCapable, EtcdError.DiskFull, EtcdError.MemoryFull,
        EtcdError.Corrupt,
    ];

    /// <summary>Messages in 10 000 that get lost together with their connection.</summary>
    public int LossPerTenThousand { get; set; } = 5;

    public static CallFate FateOf(EtcdError? error) =>
        error is null ? CallFate.Answered
        : s_withoutEffect.Contains(error) || ShareChecker.IsRejection(error) ? CallFate.Refused
        : CallFate.Unknown;

    public TimeSpan Latency() => chance.Between(s_fastest, s_slowest);

    /// <summary>Runs <paramref name="call"/> in the member's process; gives up after <paramref name="patience"/>.</summary>
    public Task<CallAnswer<T>> CallAsync<T>(SimProcess client, SimMember target, Func<Member, Task<T>> call, TimeSpan patience) =>
        CarryAsync<T>(client, target, async member => new(CallFate.Answered, await call(member)), patience);

    /// <summary>As <see cref="CallAsync"/>, for a call that returns its errors.</summary>
    public Task<CallAnswer<T>> CarryAsync<T>(SimProcess client, SimMember target, Func<Member, Task<CallAnswer<T>>> call, TimeSpan patience)
    {
        var answer = new TaskCompletionSource<CallAnswer<T>>();
        client.After(patience, "client gives up", () => answer.TrySetResult(new(CallFate.Unknown, default)));
        if (target is not { Running: not null, Process: { } server })
        {
            client.After(Latency(), "refused connection", () => answer.TrySetResult(new(CallFate.Refused, default)));
            return answer.Task;
        }
        if (!chance.Chance(LossPerTenThousand))
            server.Receive(Latency(), "call", () => _ = ServeAsync(client, target, call, answer));
        return answer.Task;
    }

    private async Task ServeAsync<T>(
        SimProcess client, SimMember target, Func<Member, Task<CallAnswer<T>>> call, TaskCompletionSource<CallAnswer<T>> answer)
    {
        SimProcess server = target.Process!;
        CallAnswer<T> outcome;
        try
        {
            outcome = target.Running is { } member ? await call(member) : new(CallFate.Unknown, default);
        }
        catch (EtcdException refusal)
        {
            outcome = new(FateOf(refusal.Error), default, refusal.Error);
        }
        catch (OperationCanceledException)
        {
            outcome = new(CallFate.Refused, default, EtcdError.DeadlineExceeded); // As the API answers it.
        }
        catch (Exception exception) when (exception is ObjectDisposedException or IOException || server.IsDead)
        {
            outcome = new(CallFate.Unknown, default);
        }
        catch (Exception exception)
        {
            findings.Add("call failed", $"{target.Name}: {exception}");
            outcome = new(CallFate.Unknown, default);
        }
        if (!server.IsDead && !chance.Chance(LossPerTenThousand))
            client.After(Latency(), "answer", () => answer.TrySetResult(outcome));
    }
}
