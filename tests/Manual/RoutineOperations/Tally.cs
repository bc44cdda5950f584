namespace RoutineOperations;

/// <summary>The requests that ended during one event.</summary>
internal sealed record Tally(int Requests, IReadOnlyList<string> Failures, TimeSpan Slowest)
{
    public static Tally Empty { get; } = new(0, [], TimeSpan.Zero);

    public Tally With(TimeSpan duration, string? failure) =>
        new(Requests + 1, failure is null ? Failures : [.. Failures, failure], duration > Slowest ? duration : Slowest);
}
