using Etcd.Client;
using Etcd.Protocol.Errors;

namespace Etcd.Doctor.Reading;

/// <summary>Makes calls that may fail without ending a survey.</summary>
/// <param name="limit">For each call.</param>
internal sealed class TimedCalls(TimeSpan limit)
{
    /// <summary>Some call has reached this limit, or the client's own.</summary>
    public bool HasTimedOut { get; private set; }

    public string TimeoutText => $"{MemberReader.TimedOut} {limit.TotalSeconds:0} s";

    public async Task<(T? Answer, string? Refusal)> TryAsync<T>(
        Func<CancellationToken, Task<T>> call, CancellationToken cancellationToken)
        where T : class
    {
        using var patience = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        patience.CancelAfter(limit);
        try
        {
            return (await call(patience.Token), null);
        }
        catch (EtcdClientException refused)
        {
            if (refused.Code == StatusCode.DeadlineExceeded)
                HasTimedOut = true;
            return (null, refused.Cause);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            HasTimedOut = true;
            return (null, TimeoutText);
        }
    }
}
