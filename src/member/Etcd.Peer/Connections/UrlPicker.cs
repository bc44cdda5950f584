namespace Etcd.Peer.Connections;

/// <summary>Which of a member's peer URLs to use: the same one until it fails, then the next. Thread-safe.</summary>
internal sealed class UrlPicker(IReadOnlyList<string> urls)
{
    private readonly Lock _lock = new();
    private IReadOnlyList<string> _urls = urls;
    private int _picked;

    public IReadOnlyList<string> Urls
    {
        get
        {
            lock (_lock)
                return _urls;
        }
    }

    /// <summary>Empty if the member has no URL.</summary>
    public string Pick()
    {
        lock (_lock)
            return _urls.Count == 0 ? "" : _urls[_picked];
    }

    /// <summary>Moves to the next URL, unless another caller has done so already: several requests to one URL fail at about the same time.</summary>
    public void Unreachable(string url)
    {
        lock (_lock)
        {
            if (_urls.Count > 0 && _urls[_picked] == url)
                _picked = (_picked + 1) % _urls.Count;
        }
    }

    public void Update(IReadOnlyList<string> urls)
    {
        lock (_lock)
            (_urls, _picked) = (urls, 0);
    }
}
