namespace Etcd.App;

/// <summary>How often the process starts a member again that has stopped because of damage. A disk that damages every new database needs
/// an operator, who hears of an exit.</summary>
internal sealed class RestartLimit(TimeProvider clock)
{
    private const int MostRestarts = 5;

    private static readonly TimeSpan s_window = TimeSpan.FromHours(1);

    private readonly List<long> _restarts = [];

    public bool HasAny => _restarts.Count > 0;

    public bool TryTake()
    {
        _restarts.RemoveAll(restart => clock.GetElapsedTime(restart) > s_window);
        _restarts.Add(clock.GetTimestamp());
        return _restarts.Count <= MostRestarts;
    }
}
