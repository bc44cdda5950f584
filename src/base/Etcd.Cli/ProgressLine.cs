namespace Etcd.Cli;

/// <summary>What a long command is doing, on standard error: one line that is overwritten on a terminal, and a line every few seconds in
/// a log. A short command shows nothing. Thread-safe.</summary>
public sealed class ProgressLine : IDisposable
{
    private static readonly TimeSpan s_onScreen = TimeSpan.FromMilliseconds(250), s_inLog = TimeSpan.FromSeconds(5);

    private static readonly Lock s_lock = new();

    private readonly Terminal _terminal;
    private readonly bool _isScreen;
    private readonly ITimer _timer;
    private Func<string>? _describe;
    private bool _isDrawn;

    public ProgressLine(Terminal terminal, TimeProvider clock)
    {
        (_terminal, _isScreen) = (terminal, terminal.IsErrorOnScreen());
        TimeSpan period = _isScreen ? s_onScreen : s_inLog;
        _timer = clock.CreateTimer(_ => Draw(), state: null, period, period);
    }

    private static ReadOnlySpan<byte> EraseLine => "\r\e[K"u8;

    /// <summary>Warns for code that does not know whether a line is being shown.</summary>
    public static void WarnFromAnyThread(Terminal terminal, string warning)
    {
        lock (s_lock)
        {
            if (terminal.IsErrorOnScreen())
                terminal.Error.Write(EraseLine);
            terminal.Error.WriteLine($"warning: {warning}");
            terminal.Error.Flush();
        }
    }

    /// <param name="describe">Called on a timer's thread, whenever the line is due.</param>
    public void Show(Func<string> describe) => Volatile.Write(ref _describe, describe);

    /// <summary>Until the next <see cref="Show"/>.</summary>
    public void Hide()
    {
        lock (s_lock)
        {
            _describe = null;
            Erase();
        }
    }

    /// <summary>Writes a line to standard output, which may be the same screen.</summary>
    public void Print(string line)
    {
        lock (s_lock)
        {
            Erase();
            _terminal.Out.WriteLine(line);
        }
    }

    public void Warn(string warning)
    {
        lock (s_lock)
        {
            _terminal.Out.Flush();
            Erase();
            _terminal.Error.WriteLine($"warning: {warning}");
            _terminal.Error.Flush();
        }
    }

    public void Dispose()
    {
        _timer.Dispose();
        Hide();
    }

    private void Erase()
    {
        if (!_isDrawn)
            return;
        _isDrawn = false;
        _terminal.Error.Write(EraseLine);
        _terminal.Error.Flush();
    }

    private void Draw()
    {
        lock (s_lock)
        {
            if (Volatile.Read(ref _describe) is not { } describe)
                return;
            try
            {
                _terminal.Out.Flush();
                if (_isScreen)
                    _terminal.Error.Write(EraseLine);
                _terminal.Error.Write(_isScreen ? describe() : describe() + "\n");
                _terminal.Error.Flush();
                _isDrawn = _isScreen;
            }
            catch (IOException)
            {
                // On this thread it would end the process. The command's own next write reports it.
            }
        }
    }
}
