namespace Etcd.Foundation.Platform;

/// <summary>Standard input, output or error as the system has it.</summary>
/// <remarks>The framework's own console streams switch a terminal into another mode at the first byte, and the escape codes for that end up
/// in front of what a program prints. They also cost a good part of a short program's start.</remarks>
public static class StandardStream
{
    public static Stream OpenInput() => OperatingSystem.IsWindows() ? Console.OpenStandardInput() : new DescriptorStream(0);

    public static Stream OpenOutput() => OperatingSystem.IsWindows() ? new WindowsOutput(WindowsOutput.Output) : new DescriptorStream(1);

    public static Stream OpenError() => OperatingSystem.IsWindows() ? new WindowsOutput(WindowsOutput.Error) : new DescriptorStream(2);

    /// <summary>Whether the last write went to a pipe that nobody reads.</summary>
    public static bool HasLostReader(Stream output) => OperatingSystem.IsWindows()
        ? output is WindowsOutput { HasLostReader: true }
        : output is DescriptorStream { HasLostReader: true };
}
