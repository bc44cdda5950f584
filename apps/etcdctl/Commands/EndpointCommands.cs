using System.Diagnostics;
using Etcd.Cli;
using Etcd.Client;
using Etcd.Doctor.Facts;
using Etcd.Foundation;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Rpc;
using Etcdctl.Cli;
using Etcdctl.Globals;
using Etcdctl.Output;

namespace Etcdctl.Commands;

/// <summary><c>endpoint</c> and its subcommands.</summary>
internal static class EndpointCommands
{
    public static Command Create() => new Command
    {
        Use = "endpoint <subcommand>",
        Short = "Endpoint related commands. Use `etcdctl endpoint --help` to see subcommands",
        Long = "Endpoint related commands",
        Group = CommandGroup.Maintenance,
    }
    .WithPersistent(Flag.Bool("cluster", value: false, "use all endpoints from the cluster member list"))
    .Add(
        new Command { Use = "health", Short = "Checks the healthiness of endpoints specified in `--endpoints` flag", Run = HealthAsync },
        new Command
        {
            Use = "status",
            Short = "Prints out the status of endpoints specified in `--endpoints` flag",
            Long = $"""
                In the simple format each endpoint is one line of values separated by commas:
                {string.Join(", ", Tables.StatusHeader)}.
                """,
            Run = StatusAsync,
        },
        new Command { Use = "hashkv", Short = "Prints the KV history hash for each endpoint in --endpoints", Run = HashKvAsync }
            .With(Flag.Number("rev", 0, "maximum revision to hash (default: latest revision)", "int")));

    /// <summary>The endpoints of the flag or, with <c>--cluster</c>, those that the cluster lists.</summary>
    public static async Task<IReadOnlyList<string>> EndpointsAsync(Invocation invocation)
    {
        if (!invocation.Globals.IsOn("cluster"))
            return [.. invocation.Globals.List("endpoints").Select(endpoint => endpoint.Trim())];
        // Tries without credentials first: not every version needs them for this call, and the user should not have to type a password twice.
        EtcdClient client = await invocation.ConnectAsync(
            invocation.Globals.Text("user").Contains(':') || invocation.Globals.Text("password").Length > 0
                ? ClientSettings.From(invocation)
                : ClientSettings.WithoutCredentials(invocation));
        try
        {
            MemberListResponse members = await client.Cluster.ListAsync(isSerializable: false, invocation.Interrupted);
            return [.. members.Members.SelectMany(member => member.ClientURLs)];
        }
        catch (EtcdClientException refused)
        {
            throw new ExitException(ExitCode.Error, $"failed to fetch endpoints from etcd cluster member list: {await invocation.DescribeAsync(refused)}");
        }
    }

    private static async Task HealthAsync(Invocation invocation)
    {
        ClientSettings settings = ClientSettings.From(invocation);
        IReadOnlyList<string> endpoints = await EndpointsAsync(invocation);
        EndpointHealth[] reports = await Task.WhenAll(endpoints.Select(endpoint => CheckAsync(invocation, settings with { Endpoints = [endpoint] })));
        invocation.Printer.Health(reports);
        if (reports.Any(report => report.Error.Length > 0))
            throw new ExitException(ExitCode.Error, "unhealthy cluster");
    }

    private static async Task<EndpointHealth> CheckAsync(Invocation invocation, ClientSettings settings)
    {
        EndpointHealth report = await CheckVoterAsync(invocation, settings);
        var standby = new Standby(invocation, settings);
        // Compat: any other learner is unhealthy, so scripts can wait for its promotion.
        if (!report.Error.Contains(EtcdError.NotSupportedForLearner.Message, StringComparison.Ordinal)
            || await standby.IsAtAsync(report.Endpoint, client: null) != true)
            return report;
        long started = Stopwatch.GetTimestamp();
        bool isHealthy = await standby.IsHealthyAsync(report.Endpoint);
        string error = isHealthy ? "" : "this standby cannot reach a leader, or an alarm is active; see etcdctl doctor";
        return new EndpointHealth(report.Endpoint, isHealthy, GoDuration.Format(Stopwatch.GetElapsedTime(started)), error);
    }

    private static async Task<EndpointHealth> CheckVoterAsync(Invocation invocation, ClientSettings settings)
    {
        string endpoint = settings.Endpoints[0];
        EtcdClient client;
        try
        {
            client = await invocation.ConnectAsync(settings);
        }
        catch (ExitException problem)
        {
            return new EndpointHealth(endpoint, IsHealthy: false, "", problem.Message);
        }
        long started = Stopwatch.GetTimestamp();
        string error = "";
        try
        {
            // Any key will do: an answer means that the cluster has a quorum.
            await client.Kv.RangeAsync("health", invocation.Interrupted);
        }
        catch (EtcdClientException problem) when (problem.Is(EtcdError.PermissionDenied))
        {
            // This error also means that the cluster has a quorum.
        }
        catch (EtcdClientException problem)
        {
            error = problem.Message;
        }
        string took = GoDuration.Format(Stopwatch.GetElapsedTime(started));
        if (error.Length == 0)
            error = await ActiveAlarmsAsync(client, invocation.Interrupted);
        return new EndpointHealth(endpoint, error.Length == 0, took, error);
    }

    private static async Task<string> ActiveAlarmsAsync(EtcdClient client, CancellationToken cancellationToken)
    {
        try
        {
            AlarmResponse raised = await client.Maintenance.AlarmListAsync(cancellationToken);
            return raised.Alarms.Count == 0
                ? ""
                : "Active Alarm(s): " + string.Concat(raised.Alarms.Select(alarm => $"{(alarm.Alarm == AlarmType.None ? "UNKNOWN" : SimplePrinter.AlarmName(alarm.Alarm))} "));
        }
        catch (EtcdClientException)
        {
            return "Unable to fetch the alarm list";
        }
    }

    private static async Task StatusAsync(Invocation invocation)
    {
        (EtcdClient client, IReadOnlyList<string> endpoints) = await PrepareAsync(invocation);
        EndpointStatus[] reports = await Task.WhenAll(endpoints.Select(endpoint => StatusOfAsync(client, endpoint, invocation.Interrupted)));
        foreach (EndpointStatus failed in reports.Where(static report => report.Error.Length > 0))
        {
            invocation.Terminal.Error.WriteLine($"Failed to get the status of endpoint {failed.Endpoint} ({failed.Error})");
            invocation.End(CommandOutcome.Failed());
        }
        // Only the table has a row for a member that did not answer. Scripts rely on the lines of the other formats.
        invocation.Printer.Status(invocation.Printer is TablePrinter
            ? await Task.WhenAll(reports.Select(report => AddReleaseAsync(invocation, client, report)))
            : [.. reports.Where(static report => report.Error.Length == 0)]);
    }

    /// <summary>The response of the status call is Go's, so the release comes from the member's metrics.</summary>
    private static async Task<EndpointStatus> AddReleaseAsync(Invocation invocation, EtcdClient client, EndpointStatus report)
    {
        if (report.Error.Length > 0)
            return report;
        ClientSettings settings = ClientSettings.WithoutCredentials(invocation);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(invocation.Interrupted);
        limit.CancelAfter(settings.CommandTimeout ?? TimeSpan.FromSeconds(5));
        try
        {
            MetricSamples page =
                await ServerMetric.ReadPageAsync(report.Endpoint, settings.Tls.Load(), invocation.Terminal, client, limit.Token);
            return report with { Release = Release.In(page)?.Name ?? "" };
        }
        catch (Exception silent) when (silent is ExitException or OperationCanceledException)
        {
            invocation.Interrupted.ThrowIfCancellationRequested();
            return report;
        }
    }

    private static async Task<EndpointStatus> StatusOfAsync(EtcdClient client, string endpoint, CancellationToken cancellationToken)
    {
        try
        {
            return new EndpointStatus(endpoint, await client.Maintenance.StatusAsync(endpoint, cancellationToken));
        }
        catch (EtcdClientException problem)
        {
            return new EndpointStatus(endpoint, new StatusResponse(), problem.Message);
        }
    }

    private static async Task HashKvAsync(Invocation invocation)
    {
        List<EndpointHashKv> reports = [];
        (EtcdClient client, IReadOnlyList<string> endpoints) = await PrepareAsync(invocation);
        EtcdClientException? last = null;
        foreach (string endpoint in endpoints)
        {
            try
            {
                reports.Add(new EndpointHashKv(endpoint, await client.Maintenance.HashKvAsync(endpoint, invocation.Flags.Number("rev"), invocation.Interrupted)));
            }
            catch (EtcdClientException problem)
            {
                invocation.Terminal.Error.WriteLine($"Failed to get the hash of endpoint {endpoint} ({problem.Message})");
                last = problem;
            }
        }
        invocation.Printer.HashKv(reports);
        if (last is not null)
            throw new ExitException(ExitCode.Error, last.Message);
    }

    private static async Task<(EtcdClient Client, IReadOnlyList<string> Endpoints)> PrepareAsync(Invocation invocation)
    {
        IReadOnlyList<string> endpoints = await EndpointsAsync(invocation);
        return (await invocation.ConnectAsync(), endpoints);
    }
}
