using Etcd.Client;

namespace Etcd.Doctor.Reading;

/// <summary>Makes calls that may fail without ending a survey.</summary>
/// <param name="limit">For each call.</param>
internal sealed class TimedCalls(TimeSpan limit)
{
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
            return (null, refused.Cause);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            return (null, TimeoutText);
        }
    }
}
