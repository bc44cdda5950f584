using System.Collections.Concurrent;
using System.Diagnostics;
using Certificates.Generating;
using Certificates.Roles;

namespace Certificates;

/// <summary>What ours and the newest Go did with one set-up in one role.</summary>
/// <param name="DoReleasesDiffer">An older release of Go's etcd gave another verdict than the newest.</param>
internal sealed record Outcome(Role Role, SetUp SetUp, Verdict Ours, Verdict Go, bool DoReleasesDiffer)
{
    public bool Differs => Ours.Text != Go.Text;

    /// <summary>Go's server runs, and gives the caller fewer rights than ours.</summary>
    public bool AdmitsMore => Go.Admissions is { } granted && Ours.Admissions?.Except(granted, StringComparer.Ordinal).Any() == true;

    public override string ToString() =>
        $"{(AdmitsMore ? "ADMITS MORE, " : "")}{Role.Name}, {SetUp.Origin}: {SetUp}\n    ours: {Ours.Text}\n    Go:   {Go.Text}";
}

/// <summary>Gives set-ups to ours and to Go in one role, and shrinks those on which they differ without a reason.</summary>
/// <param name="shrinkLimit">After it, differences are reported as they were found.</param>
internal sealed class Search(Role role, TimeSpan shrinkLimit, Action<string> report)
{
    /// <summary>A server names all of its CAs in each handshake.</summary>
    private const int MostPerProcess = 250;

    private const int FewestPerProcess = 60;

    /// <returns>The differences that are not listed, shrunk.</returns>
    public List<Outcome> Run(IEnumerable<SetUp> setUps)
    {
        var spent = Stopwatch.StartNew();
        Outcome[] outcomes = Play(setUps, [.. Maker.Theirs.Where(role.IsPlayedBy)]);
        report($"{role.Name}: {outcomes.Length} set-ups in {spent.Elapsed.TotalSeconds:F0} s, "
            + $"{outcomes.Count(static one => one.Go.Works)} work with {Maker.Theirs[0]}, "
            + $"{outcomes.Count(static one => one.DoReleasesDiffer)} differ among Go's releases, "
            + $"{outcomes.Count(static one => one.Differs)} differ from ours");
        foreach ((string row, int count) in outcomes.Select(ListedDifferences.Find).OfType<string>()
            .CountBy(static row => row, StringComparer.Ordinal))
            report($"{role.Name}: {count} listed as \"{row}\"");

        // A dialler on a busy machine can give up before the probe responds, so a difference counts if it shows twice.
        Outcome[] suspects = [.. outcomes.Where(IsUnlisted)], confirmed =
            [.. Play(suspects.Select(static one => one.SetUp)).Where(IsUnlisted)];
        foreach (Outcome once in suspects.Where(one => !confirmed.Any(again => again.SetUp.Origin == one.SetUp.Origin)))
            report($"only once: {once}");
        Assert.True(outcomes.Length < 20 || outcomes.Count(static one => one.Go.Works) > outcomes.Length / 10,
            $"{role.Name} hardly ever works");
        var found = new List<Outcome>();
        spent.Restart();
        foreach (Outcome outcome in confirmed.OrderBy(static one => one.SetUp.Variations.Count))
        {
            if (found.Exists(known => known.AdmitsMore == outcome.AdmitsMore
                && known.SetUp.Variations.All(outcome.SetUp.Variations.Contains)))
                continue;
            found.Add(spent.Elapsed < shrinkLimit ? Shrink(outcome) : outcome);
            report(found[^1].ToString());
        }
        return [.. found, .. suspects.Where(one => one.AdmitsMore && found.Count == 0)];
    }

    private static bool IsUnlisted(Outcome outcome) => outcome.Differs && ListedDifferences.Find(outcome) is null;

    /// <summary>Keeps one variation alone, or takes one out, for as long as the difference stays.</summary>
    private Outcome Shrink(Outcome outcome)
    {
        SetUp setUp = outcome.SetUp;
        IEnumerable<SetUp> smaller = setUp.Variations.Select(kept => setUp.Without(one => one != kept))
            .Concat(setUp.Variations.Select(dropped => setUp.Without(one => one == dropped)))
            .Select(role.Adapt).Where(one => one.Variations.Count < setUp.Variations.Count)
            .DistinctBy(static one => one.ToString(), StringComparer.Ordinal);
        IEnumerable<Outcome> tried = role.IsShared ? Play(smaller) : smaller.SelectMany(one => Play([one]));
        return tried.FirstOrDefault(one => IsUnlisted(one) && one.AdmitsMore == outcome.AdmitsMore) is { } better
            ? Shrink(better)
            : outcome;
    }

    private Outcome[] Play(IEnumerable<SetUp> setUps, Maker[]? theirs = null)
    {
        (SetUp SetUp, Plan Plan)[] all = [.. setUps.Select(role.Adapt).Select(static setUp => (setUp, setUp.ToPlan()))];
        int most = role.IsShared ? Math.Clamp(all.Length / role.Lanes, FewestPerProcess, MostPerProcess) : 1;
        var batches = new ConcurrentQueue<(SetUp SetUp, Plan Plan)[]>(
            all.GroupBy(one => role.FlagsOf(one.Plan), StringComparer.Ordinal).SelectMany(group => group.Chunk(most)));
        Maker[] makers = [Maker.Ours, .. theirs ?? Maker.Theirs[..1]];
        return [.. Threads.Run(Enumerable.Range(0, role.Lanes), _ =>
        {
            var outcomes = new List<Outcome>();
            while (batches.TryDequeue(out (SetUp SetUp, Plan Plan)[]? batch))
            {
                Material[] materials = [.. batch.Select(static one => new Material(one.Plan))];
                Verdict[][] by = Threads.Run(makers, maker => role.Play(maker, materials));
                outcomes.AddRange(batch.Select((one, at) =>
                    new Outcome(role, one.SetUp, by[0][at], by[1][at], by.Skip(2).Any(older => older[at].Text != by[1][at].Text))));
            }
            return outcomes;
        }).SelectMany(static lane => lane)];
    }
}

internal static class Threads
{
    /// <summary>Gives each item a thread of its own, because the probe blocks.</summary>
    public static TResult[] Run<T, TResult>(IEnumerable<T> items, Func<T, TResult> work) => Task.WhenAll(items.Select(item =>
        Task.Factory.StartNew(() => work(item), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default)))
        .GetAwaiter().GetResult();
}
