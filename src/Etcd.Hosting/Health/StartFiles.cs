using Etcd.Foundation;
using Etcd.Foundation.Files;
using Etcd.Foundation.Health;
using Etcd.Foundation.Logging;
using Etcd.Hosting.Auditing;
using Etcd.Hosting.Configuration;
using Etcd.Hosting.Listening;
using Etcd.Hosting.Security;
using Etcd.Server;
using Etcd.Server.Boot;

namespace Etcd.Hosting.Health;

/// <summary>The health check that the files which a start reads are still there, and would still be accepted. A running member has them
/// in memory, so it would otherwise find out at its next start.</summary>
/// <remarks>It cannot know of changed flags or variables. The encryption key has a check of its own.</remarks>
internal sealed class StartFiles
{
    private static readonly TimeSpan s_interval = TimeSpan.FromSeconds(15);

    private readonly ServerOptions _started;
    private readonly string[] _paths;
    private readonly Lock _lock = new();
    private Task _looking = Task.CompletedTask;
    private long _lookedAt;
    private volatile HealthProblem? _problem;

    // Of the one look that runs. The files are parsed only while they differ from what the start has accepted.
    private readonly uint?[] _accepted;

    /// <param name="started">Of a start that has succeeded.</param>
    public StartFiles(ServerOptions started)
    {
        _started = started;
        // A pipe has no length, and cannot be read twice.
        _paths = [.. PathsOf(started).Append(started.ConfigFile).Where(static path => File.Exists(path) && new FileInfo(path).Length > 0)];
        _accepted = [.. _paths.Select(ChecksumOf)];
    }

    public void Declare(HealthChecks checks) => checks.Add("start-files", HealthRisk.Restart, FindProblems, RefreshAsync);

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        using var timer = new PeriodicTimer(s_interval);
        while (await timer.WaitForNextTickAsync(cancellationToken))
            await RefreshAsync().WaitAsync(cancellationToken);
    }

    /// <returns>Null if a start would accept the files.</returns>
    internal HealthProblem? Look()
    {
        try
        {
            ServerOptions next = _paths.Select(ChecksumOf).SequenceEqual(_accepted) ? _started : ReadAsAStartWould();
            bool hasData = File.Exists(next.Member.DatabasePath) && Member.HasBegun(RealFileSystem.Instance, next.Member);
            return hasData ? null : new HealthProblem(
                HealthLevel.Error, "could not start again on its data: the files are gone from its data directory")
            {
                Cause = $"{next.Member.DatabasePath} or the log in {next.Member.LogDirectory} is missing",
                Fix = "do not stop it; save a snapshot from it, then put the directory back or mount its volume again",
            };
        }
        catch (Exception problem) when (problem is not (OutOfMemoryException or InvariantException))
        {
            BootException failure = StartFailure.Explain(problem);
            return new HealthProblem(HealthLevel.Error, "could not start again: a file that its settings name is missing or invalid")
            {
                Cause = failure.Message,
                Fix = failure.Cure,
            };
        }
    }

    private IEnumerable<HealthProblem> FindProblems() => _problem is { } problem ? [problem] : [];

    private Task RefreshAsync()
    {
        lock (_lock)
        {
            // Anybody who can read the metrics can ask for this.
            if (_looking.IsCompleted && Environment.TickCount64 - _lookedAt >= HealthChecks.RefreshPause.TotalMilliseconds)
            {
                _lookedAt = Environment.TickCount64;
                _looking = Task.Factory.StartNew(
                    () => _problem = Look(), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
            }
            return _looking;
        }
    }

    private ServerOptions ReadAsAStartWould()
    {
        ServerOptions next = _started;
        if (_paths.Contains(_started.ConfigFile))
        {
            next = new ServerOptions { ConfigFile = _started.ConfigFile };
            if ((ConfigFile.Apply(next.ConfigFile, next, []) ?? OptionRules.Check(next, [])) is { } mistake)
                throw new BootException(mistake, $"correct {next.ConfigFile}");
        }
        // A managed member issues its certificates again when it starts.
        if (!IsManaged(next))
            TransportPolicies.Verify(next);
        if (next.LimitsFile.Length > 0)
            _ = new LimitsFile(next.LimitsFile, Logger.None);
        if (next.Member.Audit.Path.Length > 0 && next.AuditPolicyFile.Length > 0)
            PolicyFile.Read(next.AuditPolicyFile);
        foreach (string path in PathsOf(next).Intersect(_paths, StringComparer.Ordinal))
            File.OpenHandle(path).Dispose();
        return next;
    }

    private static bool IsManaged(ServerOptions options) => options.CaDir.Length > 0;

    private static IEnumerable<string> PathsOf(ServerOptions options) =>
    [
        .. IsManaged(options) ? [] : TransportPolicies.FilesOf(options),
        options.LimitsFile, options.AuditPolicyFile, options.Member.Audit.SigningKeyFile,
        .. MemberFiles.PathsIn(options.AuthToken, "priv-key="), .. MemberFiles.PathsIn(options.AuthToken, "pub-key="),
    ];

    /// <returns>Null if the file cannot be read.</returns>
    private static uint? ChecksumOf(string path)
    {
        try
        {
            return Crc32C.Compute(File.ReadAllBytes(path));
        }
        catch (Exception unreadable) when (unreadable is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }
}
