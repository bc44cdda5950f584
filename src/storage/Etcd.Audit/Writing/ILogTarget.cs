namespace Etcd.Audit.Writing;

/// <summary>Where the lines go. Writer's thread only. Methods throw what the disk throws.</summary>
internal interface ILogTarget : IDisposable
{
    /// <summary>Whether it is time for <see cref="Rotate"/>.</summary>
    bool IsFull { get; }

    /// <summary>Whether it may end with bytes that are not a part of the chain.</summary>
    bool IsTorn { get; }

    /// <summary>Opens the file again if it was rotated, or if somebody else has moved, deleted or changed it.</summary>
    /// <returns>True if it did: a checkpoint must come first.</returns>
    bool Reopen();

    void Write(ReadOnlySpan<byte> lines);

    void Sync();

    /// <summary>If the file cannot be renamed, it stays in use.</summary>
    void Rotate();
}
