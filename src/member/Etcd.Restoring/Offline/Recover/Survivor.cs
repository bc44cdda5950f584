namespace Etcd.Restoring.Offline.Recover;

/// <summary>How far a stopped member of a lost cluster got: all that is needed to compare it with the others.</summary>
public sealed record Survivor
{
    public required ulong ClusterId { get; init; }

    public required ulong MemberId { get; init; }

    /// <summary>Empty if it never published one.</summary>
    public required string Name { get; init; }

    /// <summary>The newest that it has heard of.</summary>
    public required ulong Term { get; init; }

    /// <summary>As far as it knew. Entries after it may be committed, too.</summary>
    public required ulong CommittedIndex { get; init; }

    /// <summary>The terms of its log from <see cref="CommittedIndex"/> on, oldest first; never empty.</summary>
    public required IReadOnlyList<TermRun> Tail { get; init; }

    /// <summary>Of its database; 0 if that is damaged.</summary>
    public required long Revision { get; init; }

    /// <summary>Entries of its log that its database does not have.</summary>
    public required ulong UnappliedEntries { get; init; }

    /// <summary>The member has found that its log lacks entries that it had acknowledged.</summary>
    public bool HasLostEntries { get; init; }

    /// <summary>Its log can be read, and its database cannot.</summary>
    public bool IsDamaged => Revision == 0;

    public ulong LastIndex => Tail[^1].LastIndex;

    public ulong LastTerm => Tail[^1].Term;

    public string Title => Name.Length > 0 ? Name : $"{MemberId:x}";

    /// <summary>Whether its log has every entry that the other knows to be committed.</summary>
    public bool HasCommittedOf(Survivor other) =>
        other.CommittedIndex <= CommittedIndex || TermAt(other.CommittedIndex) == other.Tail[0].Term;

    /// <summary>Entries after this one's committed index that the other's log has and this one's lacks.</summary>
    public ulong CountMissingOf(Survivor other)
    {
        // Two logs that have the same term at an index are the same up to there.
        ulong known = Math.Max(CommittedIndex, other.CommittedIndex);
        ulong shared = Tail.Concat(other.Tail).Select(static run => run.LastIndex)
            .Where(index => index >= known && TermAt(index) is { } term && term == other.TermAt(index))
            .Append(LastIndex < known && LastTerm <= other.Tail[0].Term ? LastIndex : CommittedIndex)
            .Max();
        return other.LastIndex > shared ? other.LastIndex - shared : 0;
    }

    /// <returns>Null after the end of its log.</returns>
    private ulong? TermAt(ulong index) => Tail.Where(run => run.LastIndex >= index).Select(static run => (ulong?)run.Term).FirstOrDefault();
}

/// <summary>Consecutive entries of one term.</summary>
public readonly record struct TermRun(ulong Term, ulong LastIndex);
