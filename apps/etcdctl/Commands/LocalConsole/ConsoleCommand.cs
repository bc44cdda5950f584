using System.Net;
using Etcd.Cli;
using Etcd.Cli.Text;
using Etcd.Foundation;
using Etcdctl.Cli;
using Etcdctl.Globals;

namespace Etcdctl.Commands.LocalConsole;

/// <summary><c>console</c>: a member's console in a browser that has no credentials (docs/adr/0064-every-client-gets-in.md).</summary>
internal static class ConsoleCommand
{
    public static Command Create() => new Command
    {
        Use = "console",
        Short = "Opens the console in a browser, with the credentials of this shell",
        IsOwn = true,
        Long = """
            Serves the console of one of the endpoints on 127.0.0.1 until it is interrupted, and opens it with $BROWSER or
            the desktop's browser. The page can do what this etcdctl can. Each address that it prints admits one tab.

            With a client certificate it needs no quorum. A login with a password needs one.
            """,
        Group = CommandGroup.Maintenance,
        CleansUp = true,
        Run = RunAsync,
        CheckArguments = static arguments => arguments.Count == 0 ? null : "console command accepts no arguments",
    }.With(
        Flag.Number("port", 0, "the port on 127.0.0.1 (default: a free one)"),
        Flag.Bool("open", value: true, "start a browser; if false, only print the address"));

    private static async Task RunAsync(Invocation invocation)
    {
        if (invocation.Globals.Number("port") is not (>= 0 and <= IPEndPoint.MaxPort and var port))
            throw Invocation.BadArguments("--port is 1 to 65535, or 0 for a free one");
        Terminal terminal = invocation.Terminal;
        using var listener = new LocalListener((int)port);
        ClientSettings settings = ClientSettings.From(invocation);
        using var upstream = new Upstream(settings, await invocation.ConnectAsync(settings), terminal);
        Visit visit = await FindAsync(upstream, invocation.Interrupted);

        var access = new PageAccess(listener.Port, next => Tell(invocation, next, $"A tab has opened. For another one:\n  {next}"));
        string user = visit.User.Length > 0 ? $", as {TerminalText.Printable(visit.User)}" : "";
        string tunnel = $"127.0.0.1:{listener.Port}:127.0.0.1:{listener.Port}";
        Tell(invocation, access.Address, $"""
            The console of {visit.Link.Endpoint}{user}. Ctrl-C ends it.
            Paste this address into a browser; it works once:
              {access.Address}
            For a browser on another machine, first run there:
              {ShellLine.Of($"ssh -N -o ExitOnForwardFailure=yes -L {tunnel} {Dns.GetHostName()}")}
            """);
        using var browser = new BrowserStart(terminal);
        if (invocation.Flags.IsOn("open"))
            browser.Open(access.Address);
        var relay = new PageRelay(access, upstream, new ClusterReports(invocation, settings));
        await listener.ServeAsync(relay.HandleAsync, invocation.Interrupted);
    }

    private static async Task<Visit> FindAsync(Upstream upstream, CancellationToken cancellationToken)
    {
        try
        {
            return await upstream.FindAsync(cancellationToken);
        }
        catch (RelayException failure)
        {
            throw new ExitException(ExitCode.Error, $"the console cannot be opened: {failure.Message}");
        }
    }

    /// <summary>The address is a secret, so with JSON it is not repeated on standard error, which scripts log.</summary>
    private static void Tell(Invocation invocation, string address, string text)
    {
        invocation.ResultOutput().WriteLine(invocation.WritesJson ? new JsonResult().Member("url", address).ToString() : text);
        invocation.ResultOutput().Flush();
    }
}
