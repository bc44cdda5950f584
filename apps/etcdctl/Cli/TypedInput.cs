using Etcd.Cli;
using Etcd.Foundation.Files;

namespace Etcdctl.Cli;

/// <summary>Standard input that was typed, or that comes from a file saved by an editor or PowerShell.</summary>
/// <remarks>Keys and values in it may be any bytes, so only input that begins with a byte-order mark or looks like UTF-16 is decoded. A read never
/// waits for more than the next line.</remarks>
internal sealed class TypedInput(Stream input) : SequentialStream
{
    private Stream? _source;

    public override bool CanRead => true;

    /// <exception cref="ExitException">The input begins as UTF-16, but later parts are not valid UTF-16.</exception>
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
        int first = input.ReadByte();
        if (first is < 0 or '\n')
            return new MemoryStream(first < 0 ? [] : [(byte)first]);
        int second = input.ReadByte();
        byte[] begun = second < 0 ? [(byte)first] : [(byte)first, (byte)second];
        bool isMarked = begun is [0xEF, 0xBB] or [0xFF, 0xFE] or [0xFE, 0xFF] or [0, _] or [_, 0];
        if (!isMarked)
            return new MemoryStream(begun);
        byte[] all = [.. begun, .. LineReader.ReadAll(input, InputLimit.Lines)];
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
