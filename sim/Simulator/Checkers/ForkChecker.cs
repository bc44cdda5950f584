using Etcd.Archive;
using Etcd.Foundation.Remedies;
using Etcd.Simulation.Archiving;
using Etcd.Simulation.Forking;
using Etcd.Simulation.Runs;

namespace Etcd.Simulation.Checkers;

/// <summary>Checks what docs/recover/replace-a-site.md promises of two sites. Each method lets the time pass that the promise allows.</summary>
/// <param name="passSecond">Runs both sites for a second.</param>
internal sealed class ForkChecker(IObjectStore store, Findings findings, Action passSecond)
{
    private const int Minute = 60;

    public void ExpectFork(params Site[] sites)
    {
        Within(Minute, "fork: not reported", sites, static status => status?.Fork is not null);
        int[] written = [.. sites.SelectMany(StatusesOf).Where(static status => status is { Spans.Count: > 0, Problems.Count: 0 })
            .Select(static status => status!.Timeline).Intersect(RestorableTimelines())];
        Throughout(Minute, "fork: report ends early", sites, static status => status?.Fork is not null);
        foreach (int lost in written.Except(RestorableTimelines()))
            findings.Add("fork: history deleted", $"timeline {lost} is gone, though its cluster writes it");
    }

    public void ExpectNoFork(Site site, int seconds) =>
        Throughout(seconds, "fork: false alarm", [site], static status => status?.Fork is null);

    public void ExpectForkToEnd(Site site) => Within(Minute, "fork: report stays", [site], static status => status is { Fork: null });

    public void ExpectArchived(Site site) =>
        Within(Minute, "fence: successor not archived", [site], static status => status is { Timeline: 2, Spans.Count: > 0, Fork: null });

    /// <summary>A request that was sent during the outage takes 5 s to fail.</summary>
    public void ExpectFence(Site site) => Within(10, "fence: not seen", [site], static status => status?.Fence is not null);

    /// <summary>Writes through every member for 12 s, which is enough for a start without the archive.</summary>
    public void ExpectWrites(Site site, bool areTaken)
    {
        (int taken, int fenced) = site.Puts;
        for (int second = 0; second < 12; second++)
        {
            site.Write();
            passSecond();
        }
        (taken, fenced) = (site.Puts.Taken - taken, site.Puts.Fenced - fenced);
        if ((taken > 0, fenced > 0) != (areTaken, !areTaken))
            findings.Add(areTaken ? "fence: writes stopped" : "fence: write taken", $"{site.Name} took {taken} puts and rejected {fenced}");
    }

    private static IEnumerable<ArchiveStatus?> StatusesOf(Site site) => site.Machines.Select(static machine => machine.Running?.Archive);

    private static Site? FindFailing(Site[] sites, Func<ArchiveStatus?, bool> holds) =>
        Array.Find(sites, site => !StatusesOf(site).All(holds));

    private IEnumerable<int> RestorableTimelines() =>
        Restored.Timelines(store).Where(static each => each.Spans.Count > 0).Select(static each => each.Name.Number);

    private void Within(int seconds, string check, Site[] sites, Func<ArchiveStatus?, bool> holds)
    {
        for (; seconds > 0 && FindFailing(sites, holds) is not null; seconds--)
            passSecond();
        Report(check, FindFailing(sites, holds));
    }

    private void Throughout(int seconds, string check, Site[] sites, Func<ArchiveStatus?, bool> holds)
    {
        for (; seconds > 0 && FindFailing(sites, holds) is null; seconds--)
            passSecond();
        Report(check, FindFailing(sites, holds));
    }

    private void Report(string check, Site? failing)
    {
        if (failing is null)
            return;
        IEnumerable<string> states = StatusesOf(failing).Select(static status => status is null ? "down"
            : $"timeline {status.Timeline} {status.Problems.Prepend(status.Fork).OfType<Problem>().FirstOrDefault()?.Message}");
        findings.Add(check, $"{failing.Name}: {string.Join("; ", states)}");
    }
}
