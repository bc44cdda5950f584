using Etcd.Archive;
using Etcd.Archive.Reading;
using Etcd.Cli;
using Etcd.Client;
using Etcd.Protocol.Archiving;
using Etcd.Protocol.Errors;
using Etcd.Restoring;
using Etcd.Restoring.Job;
using Etcdctl.Cli;

namespace Etcdctl.Commands.Archive;

/// <summary><c>archive unfence</c>: overrides a fence that was set by mistake.</summary>
internal static class UnfenceCommand
{
    private const string Unchecked = "even-if-replaced";

    public static Command Create() => new Command
    {
        Use = "unfence",
        Short = "Lets a fenced cluster take writes again",
        Long = """
            Lifts the fence of a restore or recovery on all members, for good. It needs a quorum and the role root.
            It first watches the archive for up to 40 s, and fails if the restored cluster still runs.
            """,
        Run = static run => RunAsync((Invocation)run),
        CheckArguments = static arguments => arguments.Count == 0 ? null : "archive unfence command accepts no arguments",
    }.With(Flag.Bool(Unchecked, value: false, "Do not look at the archive. If the restored cluster runs, both then take writes"));

    private static async Task RunAsync(Invocation invocation)
    {
        EtcdClient client = await invocation.ConnectAsync();
        try
        {
            if (!invocation.Flags.IsOn(Unchecked)
                && await client.Maintenance.AnyArchiveStatusAsync(new(), invocation.Interrupted) is { Fenced: true } status)
            {
                await RequireNoSuccessorAsync(invocation, status);
            }
            UnfenceResponse response = await client.Maintenance.UnfenceAsync(invocation.Interrupted);
            string result = response.WasFenced ? "is no longer fenced, and takes writes" : "is not fenced";
            invocation.Terminal.Out.Write($"Cluster {response.Header.ClusterId:x} {result}\n");
            invocation.Report(json => json.Member("changed", response.WasFenced).Id("clusterId", response.Header.ClusterId));
        }
        catch (EtcdClientException failure) when (failure.Code == StatusCode.Unimplemented)
        {
            throw new ExitException(
                ExitCode.Error, "this endpoint is Go's etcd, which knows no fence; give --endpoints a fenced member");
        }
    }

    private static async Task RequireNoSuccessorAsync(Invocation invocation, ArchiveStatusResponse status)
    {
        const string WayOn = $"If you are sure that the restored cluster is stopped, add --{Unchecked}";
        Timeline? successor;
        try
        {
            using OpenArchive archive = await OpenArchive.OpenAsync(invocation, status.Url);
            archive.Progress.Show(static () => "watching the archive for the restored cluster");
            successor = await ArchiveActivity.FindSuccessorAsync(
                archive.Timelines, status.Header.ClusterId, TimeProvider.System, invocation.Interrupted);
        }
        catch (ArchiveException failure)
        {
            throw new ExitException(
                ExitCode.Error, $"the fence stays, because the archive cannot be read: {failure.Message}; {failure.FixForReader}. {WayOn}");
        }
        if (successor is { Name: var name })
        {
            throw new ExitException(
                ExitCode.Error,
                $"the fence stays, because the restored cluster {name.ClusterId:x} runs and writes timeline {name.Number}. "
                + "Use that cluster, or stop all its members first");
        }
    }
}
