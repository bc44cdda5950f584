using System.Globalization;
using Etcd.Certificates.Errors;
using Etcd.Certificates.Files;
using Etcd.Foundation.Logging;
using Etcd.Foundation.Threading;
using Etcd.Pki.Managed;
using Etcd.Server.Workers;

namespace Etcd.Enrollment.Clients;

/// <summary>When this member last had a connection with each key of a client, also before its start
/// (docs/formats/certificates.md#keysused).</summary>
/// <remarks>Thread-safe. It is not replicated: each change of the list would end all signed tokens.</remarks>
internal sealed class KeyUses(string path, ManagedFiles files, VisitLog visits, Logger log)
{
    public const string FileName = "keys.used";

    /// <summary>The file is written when a key's use is this much later than the file says, so a crash loses no more.</summary>
    public static readonly TimeSpan Precision = TimeSpan.FromHours(1);

    private const string Header = "etcd-keys-used 1", End = "end";

    private static readonly TimeSpan s_interval = TimeSpan.FromSeconds(10);

    private readonly Lock _saving = new();

    /// <summary>By key, in Unix seconds. It is replaced and never changed.</summary>
    private volatile Dictionary<string, long> _stored = [];
    private bool _hasFailed;

    /// <summary>Reads the file, and keeps it up to date until the owner stops.</summary>
    /// <param name="list">Returns null while this member's state may be old.</param>
    public void Start(Lifetime owner, Jobs jobs, Func<IssuedList?> list)
    {
        Load();
        owner.AwaitOnStop(() => new ValueTask(SaveAsync(TimeSpan.FromSeconds(1), list: null)));
        jobs.Every(owner, s_interval, "last use of clients' keys", _ => SaveAsync(Precision, list()));
    }

    /// <returns>The time of the last use as the file has it; null if it has none.</returns>
    public DateTimeOffset? FindStored(string key) =>
        _stored.TryGetValue(key, out long seconds) ? DateTimeOffset.FromUnixTimeSeconds(seconds) : null;

    internal void Load()
    {
        try
        {
            if (files.Exists(path))
                _stored = Parse(files.ReadText(path)) ?? throw new PkiException($"{path} is damaged, or of a later release");
        }
        catch (PkiException failure)
        {
            log.Warn("cannot read when the keys of clients were last used; this member begins a new record", LogField.Error(failure));
        }
    }

    /// <param name="lag">Nothing is written unless the file is this far behind for some key.</param>
    /// <param name="list">Keys that it lacks, and that were not used since the start, are dropped; null keeps them.</param>
    internal async Task SaveAsync(TimeSpan lag, IssuedList? list)
    {
        KeyUse[] seen = visits.Uses();
        if (seen.All(use => FindStored(use.Key) is { } stored && use.Time - stored < lag))
            return;
        await ThreadRules.MoveToPool();
        HashSet<string>? listed = list is null ? null : [.. list.Entries.Select(static entry => entry.Value)];
        lock (_saving)
        {
            Dictionary<string, long> next = _stored.Where(row => listed?.Contains(row.Key) ?? true).ToDictionary();
            foreach (KeyUse use in seen)
                next[use.Key] = Math.Max(next.GetValueOrDefault(use.Key), use.Time.ToUnixTimeSeconds());
            Write(next);
        }
    }

    private static Dictionary<string, long>? Parse(string text)
    {
        if (text.Split('\n', StringSplitOptions.RemoveEmptyEntries) is not [Header, .. var lines, End])
            return null;
        Dictionary<string, long> times = [];
        foreach (string line in lines)
        {
            if (line.Split(' ') is not [var key, var time]
                || !long.TryParse(time, NumberStyles.None, CultureInfo.InvariantCulture, out long seconds)
                || seconds > DateTimeOffset.MaxValue.ToUnixTimeSeconds())
            {
                return null;
            }
            times[key] = seconds;
        }
        return times;
    }

    private void Write(Dictionary<string, long> times)
    {
        IEnumerable<string> lines =
            times.OrderBy(static row => row.Key, StringComparer.Ordinal).Select(static row => $"{row.Key} {row.Value}\n");
        try
        {
            files.Write(path, $"{Header}\n{string.Concat(lines)}{End}\n", AtomicFile.KeyMode);
            (_stored, _hasFailed) = (times, false);
        }
        catch (PkiException failure)
        {
            if (!_hasFailed)
                log.Warn("cannot store when the keys of clients were last used; a restart forgets it", LogField.Error(failure));
            _hasFailed = true;
        }
    }
}

/// <summary>The last connection with a key of a client since this member's start.</summary>
/// <param name="Time">When it ended; the present if it is open.</param>
internal sealed record KeyUse(Holder Client, string Key, DateTimeOffset Time, bool IsOpen);
