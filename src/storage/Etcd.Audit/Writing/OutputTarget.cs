namespace Etcd.Audit.Writing;

/// <summary>Standard output. Whoever reads it stores and rotates the lines.</summary>
internal sealed class OutputTarget(Stream output) : ILogTarget
{
    public bool IsFull => false;

    public bool IsTorn { get; private set; }

    public bool Reopen() => IsTorn;

    public void Write(ReadOnlySpan<byte> lines)
    {
        IsTorn = true; // Half a write cannot be taken back.
        output.Write(lines);
        IsTorn = false;
    }

    public void Sync() => output.Flush();

    public void Rotate() => throw new NotSupportedException();

    public void Dispose() => output.Dispose();
}
