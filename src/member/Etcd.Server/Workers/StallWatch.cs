using Etcd.Foundation.Logging;
using Etcd.Protocol.Errors;

namespace Etcd.Server.Workers;

/// <summary>Notices when the log's disk or the state machine is stuck, for the log and for health checks. Thread-safe.</summary>
/// <remarks>Raft's loop never waits for either, so heartbeats and requests may go on meanwhile.</remarks>
internal sealed class StallWatch(MemberOptions options, TimeProvider clock, Logger log)
{
    private readonly Activity _logging = new("the disk of the write-ahead log", options.LogDirectory);
    private readonly Activity _applying = new("the state machine or the disk of its database", options.DatabasePath);

    /// <summary>For how long the oldest work under way has run.</summary>
    public TimeSpan Longest => Age(Oldest);

    private Activity Oldest => Age(_logging) >= Age(_applying) ? _logging : _applying;

    public void LogBegins() => _logging.Since = clock.GetTimestamp();

    public void LogEnds() => _logging.Since = 0;

    public void ApplyBegins() => _applying.Since = clock.GetTimestamp();

    public void ApplyEnds() => _applying.Since = 0;

    /// <summary>Waits for work that takes unusually long, as a linearizable read of Go's etcd does: a slow disk delays a health check, and one
    /// that hangs fails it.</summary>
    /// <exception cref="EtcdException">The work has run for longer than a client waits.</exception>
    public async ValueTask WaitForProgressAsync(CancellationToken cancellationToken)
    {
        Activity work = Oldest;
        long since = work.Since;
        while (work.Since == since && Age(work) is var age && age > options.ElectionTimeout / 2)
        {
            if (age > options.RequestTimeout)
            {
                string cause = $"{work.Name} has not responded for {age.TotalSeconds:0} s";
                throw new EtcdException(EtcdError.Timeout with { Message = $"{EtcdError.Timeout.Message}: {cause}" });
            }
            await Task.Delay(options.HeartbeatInterval / 2, clock, cancellationToken);
        }
    }

    /// <summary>Logs a stall that has begun or ended. Called regularly.</summary>
    public void Look()
    {
        Report(_logging);
        Report(_applying);
    }

    private void Report(Activity work)
    {
        long since = work.Since;
        if (work.ReportedSince != 0 && work.ReportedSince != since)
        {
            log.Info($"{work.Name} responds again", ("path", work.Path), ("stalled-for", clock.GetElapsedTime(work.ReportedSince)));
            work.ReportedSince = 0;
        }
        if (work.ReportedSince != 0 || since == 0 || clock.GetElapsedTime(since) <= 2 * options.ElectionTimeout)
            return;
        work.ReportedSince = since;
        log.Warn($"{work.Name} does not respond", ("path", work.Path), ("stalled-for", clock.GetElapsedTime(since)));
    }

    private TimeSpan Age(Activity work) => work.Since is var began and not 0 ? clock.GetElapsedTime(began) : TimeSpan.Zero;

    private sealed class Activity(string name, string path)
    {
        private long _since;

        public string Name => name;

        public string Path => path;

        /// <summary>When the work under way began (<see cref="TimeProvider.GetTimestamp"/>); 0 while there is none.</summary>
        public long Since
        {
            get => Volatile.Read(ref _since);
            set => Volatile.Write(ref _since, value);
        }

        /// <summary>The beginning of the stall that the log has been told of; 0 if none. Only for <see cref="Look"/>.</summary>
        public long ReportedSince { get; set; }
    }
}
