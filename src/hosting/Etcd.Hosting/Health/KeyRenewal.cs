using Etcd.Encryption;
using Etcd.Foundation.Health;

namespace Etcd.Hosting.Health;

/// <summary>Keeps the logins of the key sources alive. It begins before the member starts, because a start may wait for a long time.
/// </summary>
internal sealed class KeyRenewal(Keyring keys)
{
    private static readonly TimeSpan s_interval = TimeSpan.FromSeconds(30);

    private volatile IReadOnlyList<Expiry> _expiries = [];
    private CancellationToken _stopping;

    /// <summary>As of the last renewal. Any thread.</summary>
    public IReadOnlyList<Expiry> Expiries => _expiries;

    private SharedRefresh Renewal => field ??= new SharedRefresh(() => _expiries = keys.Renew(_stopping));

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        _stopping = cancellationToken;
        while (!keys.IsEmpty)
        {
            await Renewal.RunAsync().WaitAsync(cancellationToken);
            DateTimeOffset now = DateTimeOffset.UtcNow;
            TimeSpan pause = _expiries.Where(one => one.End > now).Select(one => (one.End!.Value - now) / 3).Append(s_interval).Min();
            await Task.Delay(pause < HealthChecks.RefreshPause ? HealthChecks.RefreshPause : pause, cancellationToken);
        }
    }

    /// <summary>Does not wait for a slow Vault, or <c>ok-to-stop</c> would reject a member that can start without it.</summary>
    public Task RefreshAsync() => keys.IsEmpty
        ? Task.CompletedTask
        : Task.WhenAny(Renewal.RunAsync(), Task.Delay(HealthChecks.RefreshPatience / 2, CancellationToken.None));
}
