using Etcd.Cli;
using Etcd.Client;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Space;
using Etcdctl.Cli;
using Etcdutl.Du;

namespace Etcdctl.Commands;

/// <summary><c>du</c>: what fills the database.</summary>
internal static class DuCommand
{
    public static Command Create() => new Command
    {
        Use = "du [prefix]",
        Short = "Shows which prefixes and keys fill the database",
        IsOwn = true,
        Long = """
            Prints the keys, live bytes and bytes of history of the largest sub-prefixes and keys. History is what a
            compaction removes: older revisions and deleted keys. Only keys that the user may read are counted, or all
            with the role etcd:monitor. No value is read. For Go's etcd, run `etcdutl du` on a snapshot.

            --write-out=json is for programs.
            """,
        Group = CommandGroup.Maintenance,
        Run = static run => RunAsync((Invocation)run),
        CheckArguments = static arguments => arguments.Count <= 1 ? null : "du command accepts one prefix at most",
    }.With(UsageReport.Flags());

    private static async Task RunAsync(Invocation invocation)
    {
        UsageRequest request = UsageReport.RequestOf(invocation.Globals, invocation.Arguments.ElementAtOrDefault(0));
        EtcdClient client = await invocation.ConnectAsync();
        try
        {
            UsageResponse usage = await client.Maintenance.UsageAsync(request, cancellationToken: invocation.Interrupted);
            new UsageReport(request, usage).Print(invocation);
        }
        catch (EtcdClientException failure) when (failure.Code == StatusCode.Unimplemented)
        {
            throw new ExitException(
                ExitCode.Error,
                $"{failure.Endpoint} runs Go's etcd or an earlier release, which does not measure its keys; "
                + "run `etcdctl snapshot save FILE` and then `etcdutl du FILE`");
        }
        catch (EtcdClientException failure) when (failure.Is(EtcdError.PermissionDenied))
        {
            string where = request.Prefix.IsEmpty ? "" : " with this prefix";
            throw new ExitException(ExitCode.Error, $"{EtcdError.PermissionDenied.Message}: this user may read no key{where}");
        }
    }
}
