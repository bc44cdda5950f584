using Etcd.Cli;
using Etcd.Pki.Cluster;
using Etcd.Protocol.Certificates;
using Etcdctl.Cli;

namespace Etcdctl.Pki;

/// <summary><c>pki retire</c>: ends what a rotation has left for programs that read their CA file once.</summary>
internal static class RetireCommand
{
    public static Command Create() => new Command
    {
        Use = "retire [--out <dir>]",
        Short = "Stops serving programs that know only a CA from before a rotation",
        Long = """
            After etcdctl pki rotate, programs that loaded their CA file earlier go on accepting the members. This ends that. First give
            every client the present CA file and restart it; etcdctl doctor names the ones that reject a member afterwards.

            Without --out it is for a cluster that etcd init has made, needs root, and completes a rotation that is under way.
            """,
        Run = RunAsync,
    }.With(
    [
        Flag.Text("out", "", "folder that pki up has written"),
        Flag.Duration("life", TimeSpan.FromHours(43800), "with --out: life of the server certificates, if stage 2 has left them for this"),
        .. ManagedRotation.Flags,
    ]);

    private static Task RunAsync(Invocation invocation)
    {
        PkiCommands.RequireOpenSsl();
        if (ManagedRotation.IsMeant(invocation, ["out", "life"]))
            return new ManagedRotation(invocation).RunAsync(new RotateRequest { Retire = true });
        string directory = invocation.Flags.Text("out");
        if (directory.Length == 0 || invocation.Arguments.Count > 0)
        {
            throw Invocation.BadArguments(
                "pki retire needs --out, and no arguments; for a cluster that etcd init has made, source root's etcdctl.env instead");
        }
        var rotation = new CaRotation(directory, TimeProvider.System, PkiCommands.LogOf(invocation.Terminal));
        PkiCommands.Guard(() =>
        {
            IReadOnlyList<SetupAction> actions = rotation.Retire(invocation.Flags.Duration("life"));
            string[] next = rotation.IsUnderWay ? RotateCommand.Next(rotation, directory)
                : actions.Count > 0 ? ["copy every NAME/ssl to its member; from then on, programs without the present CA are cut off"]
                : ["nothing: no server certificate in this folder carries an earlier CA"];
            SetupReport.Print(invocation, actions, next, []);
        });
        return Task.CompletedTask;
    }
}
