using Etcd.Foundation.Files;

namespace Etcd.Foundation.Platform;

/// <summary>Standard input, output or error as the system has it.</summary>
/// <remarks>The framework's own console streams switch a terminal into another mode at the first byte, and the escape codes for that end up
/// in front of what a program prints. They also cost a good part of a short program's start.</remarks>
public abstract class StandardStream : SequentialStream
{
    /// <summary>Whether the last write went to a pipe that nobody reads.</summary>
    public bool HasLostReader { get; private protected set; }

    public static Stream OpenInput() => OperatingSystem.IsWindows() ? Console.OpenStandardInput() : new DescriptorStream(0);

    public static Stream OpenOutput() => OperatingSystem.IsWindows() ? new WindowsOutput(WindowsOutput.Output) : new DescriptorStream(1);

    public static Stream OpenError() => OperatingSystem.IsWindows() ? new WindowsOutput(WindowsOutput.Error) : new DescriptorStream(2);

    public sealed override void Write(byte[] buffer, int offset, int count) => Write(buffer.AsSpan(offset, count));

    /// <summary>Writes everything. What nobody reads any more (<c>etcdctl … | head</c>) is dropped, as console streams do.</summary>
    /// <exception cref="IOException">The system refuses, for example because the disk behind a redirection is full.</exception>
    public abstract override void Write(ReadOnlySpan<byte> buffer);
}
