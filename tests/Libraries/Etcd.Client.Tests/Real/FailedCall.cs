using Etcd.TestKit;

namespace Etcd.Client.Tests.Real;

/// <summary>A call to a server that cannot be reached: it waits for a connection until its deadline, and then reports the cause.</summary>
internal static class FailedCall
{
    public static Task<FailedAttempt> ForReasonAsync(EtcdClientOptions options, CancellationToken cancellationToken)
    {
        const string NoReason = "code = DeadlineExceeded desc = context deadline exceeded";
        return ShortDeadline.GrowUntilAsync(FailAsync, attempt => !attempt.Problem.Contains(NoReason, StringComparison.Ordinal));

        async Task<FailedAttempt> FailAsync(TimeSpan limit)
        {
            List<FailedAttempt> failed = [];
            using var client = new EtcdClient(options with { RequestTimeout = limit, OnFailedAttempt = failed.Add });
            EtcdClientException refused = await Assert.ThrowsAsync<EtcdClientException>(() => client.Kv.PutAsync("x", "y", cancellationToken));
            Assert.StartsWith(refused.IsLasting ? "connection error (code = Unavailable): " : "context deadline exceeded", refused.Message, StringComparison.Ordinal);
            return Assert.Single(failed);
        }
    }
}
