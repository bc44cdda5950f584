using Etcd.Foundation.Threading;
using Etcd.Protocol.Errors;
using Etcd.Server.Tokens;
using Microsoft.Extensions.Time.Testing;

namespace Etcd.Server.Tests.Tokens;

/// <summary>A caller who has not logged in cannot make a member wait or work without a bound.</summary>
public sealed class LoginLimitTests
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Token_WithAnInventedIndex_IsRejectedAfterAWait()
    {
        var clock = new FakeTimeProvider();
        var tokens = new SimpleTokens(clock, TimeSpan.FromMinutes(5));
        var logins = new AppliedLogins(static () => 1, AppliedIndex: static () => 7, static _ => default, TimeSpan.FromSeconds(5));
        var directory = new TokenDirectory(tokens, logins, clock);

        var finding = directory.FindAsync("abcdefghijklmnop.8", Cancellation).AsTask();
        Assert.False(finding.IsCompleted);
        clock.Advance(TimeSpan.FromSeconds(6));

        Assert.Null(await finding.WaitAsync(TimeSpan.FromMinutes(1), Cancellation));
    }

    [Fact]
    public async Task Password_OfAnotherUser_DisplacesOneOfTheFlood()
    {
        using var workers = new PasswordWorkers();
        using var running = new CountdownEvent(WorkerCount.ForThisMachine);
        var release = new TaskCompletionSource<bool>();
        for (int i = 0; i < WorkerCount.ForThisMachine; i++)
            _ = workers.RunAsync("flood", () => running.Signal() | release.Task.GetAwaiter().GetResult(), Cancellation);
        running.Wait(Cancellation);
        Task<bool>[] flood = [.. Enumerable.Range(0, 1000).Select(_ => workers.RunAsync("flood", static () => true, Cancellation))];

        Task<bool> other = workers.RunAsync("other", static () => true, Cancellation);
        release.SetResult(true);

        Assert.True(await other);
        Assert.Equal(EtcdError.TooManyRequests, (await Assert.ThrowsAsync<EtcdException>(() => flood[^1])).Error);
        await Task.WhenAll(flood[..^1]);
    }

    [Fact]
    public async Task Passwords_BeyondTheQueue_AreRejected_AndThoseOfCallersWhoLeftAreNotHashed()
    {
        using var workers = new PasswordWorkers();
        using var leaving = new CancellationTokenSource();
        var release = new TaskCompletionSource<bool>();
        int hashed = 0;

        EtcdException full = Assert.Throws<EtcdException>(() =>
        {
            for (int i = 0; i < 5000; i++)
                _ = workers.RunAsync("flood", Hash, leaving.Token);
        });
        await leaving.CancelAsync();
        release.SetResult(true);
        while (await Record.ExceptionAsync(() => workers.RunAsync("flood", static () => true, Cancellation)) is EtcdException)
            await Task.Yield();

        Assert.Equal(EtcdError.TooManyRequests, full.Error);
        Assert.InRange(hashed, 0, Environment.ProcessorCount);

        bool Hash()
        {
            Interlocked.Increment(ref hashed);
            return release.Task.GetAwaiter().GetResult();
        }
    }
}
