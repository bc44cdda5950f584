namespace Etcd.Audit.Reading;

/// <summary>Where a line was read.</summary>
/// <param name="Number">In its file, from 1.</param>
/// <param name="Ordinal">Counts the lines of all files, in the order in which they were read.</param>
public readonly record struct Place(string File, long Number, long Ordinal)
{
    public override string ToString() => $"{File}:{Number}";
}

/// <summary>Lines that follow each other in one file.</summary>
public readonly record struct LineRange(Place First, Place Last)
{
    public override string ToString() => First.Number == Last.Number ? $"{First}" : $"{First} to {Last.Number}";

    /// <summary>Adds this range to a list, as a part of the last one if it continues that.</summary>
    internal void AddTo(List<LineRange> ranges)
    {
        if (ranges is [.., var last] && last.Last.Ordinal + 1 == First.Ordinal && last.Last.File == First.File)
            ranges[^1] = last with { Last = Last };
        else
            ranges.Add(this);
    }
}
