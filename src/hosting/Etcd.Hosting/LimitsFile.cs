using Etcd.Api;
using Etcd.Api.Admission;
using Etcd.Foundation.Files;
using Etcd.Foundation.Logging;
using Etcd.Foundation.Threading;
using Etcd.Hosting.Configuration;
using Etcd.Server.Boot;

namespace Etcd.Hosting;

/// <summary>The file of <c>--limits-file</c>: read before the member starts, and again while it runs.</summary>
internal sealed class LimitsFile
{
    private static readonly TimeSpan s_interval = TimeSpan.FromSeconds(2);

    private readonly string _path;
    private readonly Logger _log;
    private string? _problem;

    /// <exception cref="BootException">The file cannot be read or has a mistake.</exception>
    public LimitsFile(string path, Logger log)
    {
        (_path, _log) = (path, log);
        if (Read() is { } problem)
            throw new BootException($"--limits-file {path}: {problem}", "correct the file, or start without --limits-file");
    }

    /// <summary>Of the last version of the file that had no mistake.</summary>
    public IReadOnlyList<RateLimit> Limits { get; private set; } = [];

    /// <inheritdoc cref="Limits"/>
    public IReadOnlyList<PrefixQuota> Quotas { get; private set; } = [];

    /// <summary>Gives the limits to the API, at once and then until canceled.</summary>
    public async Task FollowAsync(EtcdApi api, CancellationToken cancellationToken)
    {
        while (true)
        {
            api.Limits.Use(Limits);
            api.Quotas.Use(Quotas);
            await TimeProvider.System.DelayAligned(s_interval, cancellationToken);
            ReadAgain();
        }
    }

    public void ReadAgain()
    {
        string? problem = Read();
        if (problem is not null && problem != _problem)
            _log.Warn("cannot use the changed --limits-file; the limits stay as they were", ("path", _path), ("error", problem));
        _problem = problem;
    }

    /// <returns>Null, or what is wrong.</returns>
    private string? Read()
    {
        try
        {
            (IReadOnlyList<RateLimit> limits, IReadOnlyList<PrefixQuota> quotas) = LimitsText.Parse(TextFile.Read(_path));
            if (!limits.SequenceEqual(Limits) || !quotas.SequenceEqual(Quotas))
                _log.Info("read the rate limits", ("path", _path), ("limits", limits.Count), ("quotas", quotas.Count));
            (Limits, Quotas) = (limits, quotas);
            return null;
        }
        catch (Exception problem) when (problem is FormatException or TextEncodingException or IOException or UnauthorizedAccessException)
        {
            return problem is FileNotFoundException or DirectoryNotFoundException ? "no such file or directory" : problem.Message.TrimEnd('.');
        }
    }
}
