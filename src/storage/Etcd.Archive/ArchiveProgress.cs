namespace Etcd.Archive;

public enum ArchiveStep
{
    /// <summary>Counts bytes.</summary>
    Base,

    /// <summary>Builds the index of the base's keys; counts nothing.</summary>
    Index,

    /// <summary>Counts segments.</summary>
    Segments,
}

/// <summary>How far a long operation is. It is reported after each object, on the thread that does the work.</summary>
public readonly record struct ArchiveProgress(ArchiveStep Step, long Done, long Total);
