using Etcd.Cli;
using Etcd.Foundation.Files;

namespace Etcdctl.Cli;

/// <summary>Standard input that was typed, or that comes from a file saved by an editor or PowerShell.</summary>
/// <remarks>Keys and values in it may be any bytes, so only input that begins with a byte-order mark is decoded. A read never waits for
/// more than the next line.</remarks>
internal sealed class TypedInput(Stream input) : SequentialStream
{
    private Stream? _source;

    public override bool CanRead => true;

    /// <exception cref="ExitException">The input has a byte-order mark, and is not valid text.</exception>
    public override int Read(byte[] buffer, int offset, int count)
    {
        _source ??= Begin();
        int read = _source.Read(buffer, offset, count);
        if (read > 0 || ReferenceEquals(_source, input))
            return read;
        _source = input;
        return input.Read(buffer, offset, count);
    }

    private MemoryStream Begin()
    {
        // No command begins with one of the bytes with which the marks begin.
        int first = input.ReadByte();
        if (first is not (0xEF or 0xFE or 0xFF))
            return new MemoryStream(first < 0 ? [] : [(byte)first]);
        byte[] all = [(byte)first, .. LineReader.ReadAll(input, InputLimit.Lines)];
        try
        {
            return new MemoryStream(TextFile.ToUtf8(all));
        }
        catch (TextEncodingException problem)
        {
            throw new ExitException(ExitCode.InvalidInput, $"standard input: {problem.Message}");
        }
    }
}
