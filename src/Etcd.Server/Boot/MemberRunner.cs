using Etcd.Foundation;
using Etcd.Foundation.Logging;
using Etcd.Server.Repairing;

namespace Etcd.Server.Boot;

/// <summary>What a member that <c>etcd init</c> or <c>etcd join</c> has set up, or a pod, does before each start.</summary>
public interface IManagedStart
{
    /// <summary>Gives the settings for the member's present id. After a loss, it first gets a new id from the other members.</summary>
    /// <exception cref="BootException">The member cannot start, or cannot rejoin.</exception>
    Task<MemberOptions> PrepareAsync(LostLogException? loss, CancellationToken cancellationToken);
}

/// <summary>Runs a member until it ends for good: it starts it again after damage, and lets a managed one rejoin after it has lost its
/// log (docs/development/start.md).</summary>
/// <param name="managed">Null without <c>--ca-dir</c> and <c>--statefulset</c>.</param>
public sealed class MemberRunner(IManagedStart? managed, TimeProvider clock, Logger log)
{
    /// <summary>A disk that damages every new database needs an operator, who hears of an exit.</summary>
    private const int MostRestartsInAnHour = 5;

    private readonly List<long> _restarts = [];

    /// <param name="runAsync">Starts the member, returns when it has stopped, and throws what broke.</param>
    public async Task RunAsync(MemberOptions options, Func<MemberOptions, Task> runAsync, CancellationToken stopping)
    {
        for (LostLogException? loss = null; ;)
        {
            try
            {
                await runAsync(managed is null ? options : await managed.PrepareAsync(loss, stopping));
                return;
            }
            catch (DamageException) when (!stopping.IsCancellationRequested && MayRestart())
            {
                log.Warn("starting the member again");
                loss = null;
            }
            catch (LostLogException lost) when (managed is not null && loss is null)
            {
                stopping.ThrowIfCancellationRequested(); // The next start rejoins, so this is a stop like any other.
                loss = lost;
            }
            ProcessEnd.Cancel(); // A member that breaks sets a deadline for its process.
        }
    }

    private bool MayRestart()
    {
        _restarts.RemoveAll(restart => clock.GetElapsedTime(restart) > TimeSpan.FromHours(1));
        _restarts.Add(clock.GetTimestamp());
        return _restarts.Count <= MostRestartsInAnHour;
    }
}
