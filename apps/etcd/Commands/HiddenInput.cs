using System.Text;
using Etcd.Cli;
using Etcd.Server.Boot;
using Keyboard = System.Console;

namespace Etcd.App.Commands;

/// <summary>Reads a secret that is pasted at a terminal, without showing it.</summary>
internal static class HiddenInput
{
    private const char Interrupt = '\x03', EndOfInput = '\x04';

    /// <summary>The lines of one paste follow each other within this time. Those that were not read would go to the shell.</summary>
    private static readonly TimeSpan s_pasteGap = TimeSpan.FromMilliseconds(200);

    /// <summary>Whether that path is standard input, and a person types there.</summary>
    public static bool IsTyped(string path, Terminal terminal) => path is "-" or "/dev/stdin" or "/dev/tty" && terminal.IsInputTyped();

    /// <summary>Reads up to Ctrl-D.</summary>
    /// <param name="most">Characters beyond this many are read and dropped.</param>
    /// <param name="endsAtEnter">It also ends at a line break that nothing follows.</param>
    /// <exception cref="BootException">Ctrl-C was pressed.</exception>
    public static string Read(Terminal terminal, string prompt, int most, bool endsAtEnter)
    {
        // This switches the echo off before the prompt invites a paste.
        Keyboard.TreatControlCAsInput = true;
        _ = Keyboard.KeyAvailable;
        try
        {
            terminal.Error.Write(prompt);
            terminal.Error.Flush();
            return ReadKeys(most, endsAtEnter);
        }
        finally
        {
            Keyboard.TreatControlCAsInput = false;
            terminal.Error.Write("\n");
            terminal.Error.Flush();
        }
    }

    private static string ReadKeys(int most, bool endsAtEnter)
    {
        var text = new StringBuilder();
        for (ConsoleKeyInfo key; (key = Keyboard.ReadKey(intercept: true)).KeyChar != EndOfInput;)
        {
            if (key.KeyChar == Interrupt)
                throw new BootException(Interruption.Message, "repeat the command");
            if (key.Key == ConsoleKey.Backspace)
                text.Length = Math.Max(0, text.Length - 1);
            else if (key.KeyChar != '\0' && text.Length < most)
                text.Append(key.KeyChar == '\r' ? '\n' : key.KeyChar);
            if (endsAtEnter && key.KeyChar is '\r' or '\n' && !SpinWait.SpinUntil(static () => Keyboard.KeyAvailable, s_pasteGap))
                break;
        }
        return text.ToString();
    }
}
