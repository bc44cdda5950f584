using Etcd.Foundation.Logging;

namespace Etcd.Tls.Material;

/// <summary>What one or two files say, read again when one of them has changed.</summary>
/// <remarks>Thread-safe. Looked at once per handshake: no watcher that can miss an event on a network disk, no timer. Files that
/// have become unusable change nothing but the log: one line per state of the files. They are read again at every handshake until they
/// work, because a corrected owner or mode does not change a file's time.</remarks>
internal sealed class WatchedFiles<T>
    where T : class
{
    private readonly string[] _paths;
    // What is looked at for each handshake: a relative path would be put together anew each time.
    private readonly string[] _fullPaths;
    private readonly Func<T> _read;
    private readonly string _what;
    private readonly Logger _log;
    private readonly Lock _lock = new();
    private FileStamp[] _stamps;
    private volatile bool _hasFailed;
    private bool _isFrozen;
    private volatile T _current;

    /// <summary>Reads for the first time.</summary>
    /// <param name="what">What the files hold, for the log.</param>
    /// <param name="paths">All files that <paramref name="read"/> reads.</param>
    /// <param name="standIn">Gives the state to start with if the files are unusable; null makes that an error.</param>
    /// <exception cref="TlsConfigException">The files are unusable, and there is no stand-in.</exception>
    public WatchedFiles(string what, string[] paths, Func<T> read, Logger log, Func<TlsConfigException, T>? standIn = null)
    {
        (_what, _paths, _read, _log) = (what, paths, read, log);
        _fullPaths = [.. paths.Select(Path.GetFullPath)];
        _stamps = Stamps();
        try
        {
            _current = read();
        }
        catch (TlsConfigException broken) when (standIn is not null)
        {
            _current = standIn(broken);
            _hasFailed = true;
        }
    }

    /// <summary>Runs before the files are looked at, and may write them.</summary>
    public Action? Prepare { get; init; }

    /// <summary>The newest usable state.</summary>
    public T Current
    {
        get
        {
            Prepare?.Invoke();
            if (!_isFrozen && (_hasFailed || !Stamps().AsSpan().SequenceEqual(Volatile.Read(ref _stamps))))
                Reload();
            return _current;
        }
    }

    /// <summary>Keeps the present state for good; before any handshake.</summary>
    public void Freeze() => _isFrozen = true;

    private void Reload()
    {
        lock (_lock)
        {
            // Taken before reading, so that a change during the reading is seen next time.
            FileStamp[] now = Stamps();
            bool hasChanged = !now.AsSpan().SequenceEqual(_stamps);
            if (!hasChanged && !_hasFailed)
                return;
            try
            {
                _current = _read();
                _hasFailed = false;
                _log.Info($"reloaded {_what}", ("files", _paths));
            }
            catch (TlsConfigException broken)
            {
                _hasFailed = true;
                if (!hasChanged)
                    return;
                _log.Warn(
                    $"refused a changed {_what}; what was read before stays in use", ("files", _paths), LogField.Error(broken), ("cure", broken.Fix));
            }
            Volatile.Write(ref _stamps, now);
        }
    }

    private FileStamp[] Stamps()
    {
        var stamps = new FileStamp[_fullPaths.Length];
        for (int i = 0; i < stamps.Length; i++)
            stamps[i] = FileStamp.Of(_fullPaths[i]);
        return stamps;
    }
}
