using Etcd.Cli;
using Etcd.Cli.Text;
using Etcd.Foundation.Files;

namespace Etcdctl.Cli;

/// <summary>Reads standard input line by line, one byte at a time, so that it never reads more than the line.</summary>
internal static class LineReader
{
    private const string Name = "standard input";

    /// <summary>The next line without its end, which may be CRLF; null at the end of the input. A last line without a line break is
    /// not returned.</summary>
    public static string? ReadLine(Stream input) => ReadLine(input, out bool isFinished) is var line && isFinished ? line : null;

    /// <summary>The next line, with or without a line break; empty at the end of the input. Does not wait for further input.</summary>
    public static string ReadLastLine(Stream input) => ReadLine(input, out _);

    private static string ReadLine(Stream input, out bool isFinished)
    {
        var line = new MemoryStream();
        int next;
        while ((next = input.ReadByte()) >= 0 && next != '\n')
        {
            if (line.Length == InputLimit.Lines.MaxBytes)
                throw TooLong(InputLimit.Lines);
            line.WriteByte((byte)next);
        }
        isFinished = next == '\n';
        ReadOnlySpan<byte> bytes = line.GetBuffer().AsSpan(0, (int)line.Length);
        return GoString.Decode(bytes is [.. var text, (byte)'\r'] ? text : bytes);
    }

    /// <summary>The rest of the input.</summary>
    public static string ReadToEnd(Stream input) => GoString.Decode(ReadAll(input, InputLimit.Value));

    /// <exception cref="ExitException">The input is longer than the limit.</exception>
    public static byte[] ReadAll(Stream input, InputLimit limit)
    {
        try
        {
            return limit.Read(input, Name);
        }
        catch (InputTooLargeException)
        {
            throw TooLong(limit);
        }
    }

    public static ExitException TooLong(InputLimit limit) => new(ExitCode.InvalidInput, limit.Exceeded(Name).Message);
}
