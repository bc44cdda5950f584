using Etcd.Foundation.Files;
using Etcd.Foundation.Logging;

namespace Etcd.Cli;

/// <summary>Log lines on standard error. They share its buffered writer, so that lines keep their order.</summary>
public static class TerminalLog
{
    /// <param name="terminal">Whose standard error.</param>
    /// <param name="caller">The part of the program that writes the line.</param>
    /// <param name="console">Tabs between the columns instead of JSON.</param>
    public static Logger For(Terminal terminal, string caller, bool console) =>
        new(new ZapSink([new ErrorStream(terminal.Error)], console), LogLevel.Info, TimeProvider.System, caller);

    private sealed class ErrorStream(ByteWriter error) : SequentialStream
    {
        public override bool CanWrite => true;

        public override void Flush() => error.Flush();

        public override void Write(ReadOnlySpan<byte> buffer) => error.Write(buffer);

        public override void Write(byte[] buffer, int offset, int count) => error.Write(buffer.AsSpan(offset, count));
    }
}
