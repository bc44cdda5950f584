using System.Runtime.InteropServices;
using System.Text;
using Etcd.App.Bitnami;
using Etcd.App.Commands;
using Etcd.App.Commands.Discovery;
using Etcd.App.Commands.Gateway;
using Etcd.App.Commands.GrpcProxy;
using Etcd.Certificates.Verifying;
using Etcd.Foundation;
using Etcd.Foundation.FailPoints;
using Etcd.Foundation.Logging;
using Etcd.Foundation.Platform;
using Etcd.Hosting;
using Etcd.Hosting.Configuration;
using Etcd.Hosting.Configuration.FlagTables;
using Etcd.Hosting.Systemd;
using Etcd.Server;
using Etcd.Server.Boot;
using Etcd.Server.Repairing;

namespace Etcd.App;

/// <summary>The server program: settings in, exit code out.</summary>
internal static class Program
{
    private const int Refused = 1;

    /// <summary>Longest time for an orderly stop. systemd (with the packaged unit) and Kubernetes kill the process after 30 s.</summary>
    private static readonly TimeSpan s_stopLimit = TimeSpan.FromSeconds(20);

    private static async Task<int> Main(string[] arguments)
    {
        SystemAuthorities.HideFromFramework();
        CoreDumps.Forbid();
        ProcessEnd.Arm();
        Signals.IgnoreOthers();
        StormCollections.Arm();
        try
        {
            FailPoint.ListenIfAsked();
            return await RunAsync(arguments);
        }
        catch (Exception problem)
        {
            BootException failure = StartFailure.Explain(problem);
            string text = Cli.Text.TerminalText.Lines($"etcd: {failure.Message}\n({failure.Fix})\n", arguments);
            return Print(StandardStream.OpenError(), text, failure.ExitCode);
        }
    }

    private static async Task<int> RunAsync(string[] arguments)
    {
        if (Cli.Text.PathBytes.InProcess(arguments, IsSetting) is { } notText)
            return Print(StandardStream.OpenError(), $"etcd: {notText}\n", Refused);
        if (BitnamiScripts.Find(CalledAs(), arguments) is var (script, rest))
            return await RunBitnamiScriptAsync(script, rest);
        if (arguments is ["init" or "join" or "adopt" or "check" or "secret" or "rehearse", ..])
        {
            return await Cli.ConsoleProgram.RunAsync(
                arguments, static (words, terminal, _) => SetupCommand.RunAsync(words, terminal, default));
        }
        if (arguments is ["discovery", .. var flags])
            return await ServeDiscoveryAsync(flags);
        if (arguments is ["gateway", .. var gateway])
            return await StartAsync(GatewayOptions.Read(gateway), async (options, log, stopping) => await GatewayServer.StartAsync(options, log, stopping));
        if (arguments is ["grpc-proxy", .. var proxy])
        {
            ParsedCommand<GrpcProxySettings> command = GrpcProxySettings.Read(proxy);
            LogLevel level = command.Options is { IsVerbose: true } ? LogLevel.Debug : LogLevel.Info;
            return await StartAsync(command, async (settings, log, stopping) => await GrpcProxyServer.StartAsync(settings, log, stopping), level);
        }
        return await RunServerAsync(CommandLine.Parse(arguments, ProcessVariables.ReadAll()), ServerStart.RunAsync);
    }

    /// <summary>The variables of flags, and those by which Bitnami's image, the discovery service and the commands name files.</summary>
    private static bool IsSetting(string variable) => FlagTable.FindVariable(variable) is not null
        || variable.Split('_') is ["DISC", ..] or ["ETCD" or "ETCDCTL", .., "FILE" or "DIR" or "CACERT" or "CERT" or "KEY"];

    private static async Task<int> RunBitnamiScriptAsync(string script, string[] arguments)
    {
        var variables = new BitnamiVariables(ProcessVariables.ReadAll());
        if (script != BitnamiScripts.Server)
        {
            await new BitnamiScripts(variables, System.Console.Out).RunAsync(script);
            return 0;
        }
        return await RunServerAsync(BitnamiServer.Parse(arguments, variables), async (options, log, stopping) =>
            await EtcdServer.StartAsAsync(BitnamiDeployment.Choose(options, variables, log), options, log, stopping));
    }

    /// <summary>The name of a link to this program, which the runtime's own list of arguments may have resolved.</summary>
    private static string CalledAs()
    {
        const string Path = "/proc/self/cmdline";
        return File.Exists(Path) ? File.ReadAllText(Path).Split('\0')[0] : "";
    }

    private static async Task<int> RunServerAsync(
        ParsedCommandLine parsed, Func<ServerOptions, Logger, CancellationToken, Task<IRunningServer>> startAsync)
    {
        if (parsed.ShowHelp)
            return Print(StandardStream.OpenOutput(), HelpText.Print(), 0);
        if (parsed.ShowVersion)
            return Print(StandardStream.OpenOutput(), VersionText(), 0);
        if (parsed is { Failure: { } failure, ExitCode: > Refused })
            return Print(StandardStream.OpenError(), $"{failure}. See 'etcd --help'.\n", parsed.ExitCode);
        Logger log;
        try
        {
            log = LogSetup.Open(parsed.Options);
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            return Print(StandardStream.OpenError(), $"etcd: a file of --log-outputs cannot be opened: {exception.Message.TrimEnd('.')}; choose another, or stderr\n", Refused);
        }
        foreach (Notice notice in parsed.Notices)
            log.Write(notice.Level, notice.Text);
        if (parsed.Failure is { } refusal)
        {
            log.Fatal(refusal);
            return parsed.ExitCode;
        }
        parsed.Options.OwnsProcess = true;
        return await RunLoggedAsync(stopping => startAsync(parsed.Options, log, stopping), log);
    }

    /// <summary><c>etcd discovery</c>: the service that <c>--discovery</c> names.</summary>
    private static async Task<int> ServeDiscoveryAsync(string[] arguments)
    {
        var options = new DiscoveryServerOptions();
        if (options.Read(arguments, ProcessVariables.ReadAll(), out bool isHelp) is { } text)
            return Print(isHelp ? StandardStream.OpenOutput() : StandardStream.OpenError(), text, isHelp ? 0 : Refused);
        Logger log = LogSetup.Open(new ServerOptions());
        return await RunLoggedAsync(async stopping => await DiscoveryServer.StartAsync(options, log, stopping), log);
    }

    /// <summary><c>etcd NAME start</c>. Compat: what such a command refuses it says in plain text, where a member writes a log line.</summary>
    private static async Task<int> StartAsync<TOptions>(
        ParsedCommand<TOptions> command, Func<TOptions, Logger, CancellationToken, Task<IRunningServer>> startAsync, LogLevel level = LogLevel.Info)
        where TOptions : class
    {
        if (command.Options is not { } options)
            return Print(command.IsRefusal ? StandardStream.OpenError() : StandardStream.OpenOutput(), command.Text, command.IsRefusal ? Refused : 0);
        Logger log = LogSetup.Open(new ServerOptions { LogLevel = level });
        foreach (string notice in command.Notices)
            log.Warn(notice);
        try
        {
            return await RunAsync(stopping => startAsync(options, log, stopping), log);
        }
        catch (Exception problem)
        {
            BootException failure = Explain(problem, log);
            return Print(StandardStream.OpenError(), $"{failure.Message}\n({failure.Fix})\n", failure.ExitCode);
        }
    }

    private static async Task<int> RunLoggedAsync(Func<CancellationToken, Task<IRunningServer>> startAsync, Logger log)
    {
        try
        {
            return await RunAsync(startAsync, log);
        }
        catch (Exception problem)
        {
            BootException failure = Explain(problem, log);
            log.Fatal("the server cannot start", ("error", failure.Message), ("cure", failure.Fix));
            return failure.ExitCode;
        }
    }

    private static BootException Explain(Exception problem, Logger log)
    {
        log.Debug("where the start failed", ("exception", problem.ToString()));
        return StartFailure.Explain(problem);
    }

    /// <exception cref="BootException">The server does not start with these settings.</exception>
    private static async Task<int> RunAsync(Func<CancellationToken, Task<IRunningServer>> startAsync, Logger log)
    {
        var systemd = new ServiceNotifier(ProcessVariables.ReadAll(), TimeProvider.System, log);
        var signalled = new TaskCompletionSource<PosixSignal>(TaskCreationOptions.RunContinuationsAsynchronously);
        using var stopping = new CancellationTokenSource();
        void OnSignal(PosixSignalContext context)
        {
            context.Cancel = true; // The server stops in order first.
            ProcessEnd.Within(s_stopLimit);
            signalled.TrySetResult(context.Signal);
            stopping.Cancel(); // A member may wait for its cluster for ever.
        }

        using PosixSignalRegistration interrupt = PosixSignalRegistration.Create(PosixSignal.SIGINT, OnSignal);
        using PosixSignalRegistration terminate = PosixSignalRegistration.Create(PosixSignal.SIGTERM, OnSignal);
        try
        {
            Exception? broke = await ServeAsync(await StartServerAsync(), systemd, signalled.Task, log);
            if (broke is BootException and not DamageException)
                throw broke; // It could not start again.
            // Without a signal: removed from its cluster.
            return broke is not null ? ProcessEnd.BrokenStatus : signalled.Task.IsCompleted ? EndBy(await signalled.Task) : 0;
        }
        catch (OperationCanceledException) when (stopping.IsCancellationRequested)
        {
            return EndBy(await signalled.Task);
        }
        catch (Exception problem)
        {
            systemd.Starting($"cannot start: {StartFailure.Explain(problem).Message.ReplaceLineEndings(" ")}");
            throw;
        }

        // Whatever a start waits for, a key or a quorum, it says so in a warning.
        async Task<IRunningServer> StartServerAsync()
        {
            using var started = new CancellationTokenSource();
            string? earlier = log.LastWarning;
            Task status = systemd.FollowAsync(
                () => log.LastWarning is { } warning && warning != earlier ? $"starting; its last warning: {warning}" : "starting",
                started.Token);
            try
            {
                return await startAsync(stopping.Token);
            }
            finally
            {
                await started.CancelAsync();
                await status.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }

    /// <summary>Returns when the server has stopped, after a signal or by itself.</summary>
    /// <returns>What broke, or null.</returns>
    private static async Task<Exception?> ServeAsync(
        IRunningServer server, ServiceNotifier systemd, Task<PosixSignal> signalled, Logger log)
    {
        using var stopped = new CancellationTokenSource();
        using var serving = new CancellationTokenSource();
        systemd.Ready();
        Task status = systemd.FollowAsync(() => server.Status, serving.Token);
        Task watchdog = systemd.WatchAsync(() => server.Pulse, stopped.Token);
        Task memory = new IdleMemory().ReturnAsync(stopped.Token);
        await Task.WhenAny(signalled, server.Stopped);
        await serving.CancelAsync();
        await status.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Exception? broke = server.Stopped.IsCompleted ? await server.Stopped : null;
        systemd.Stopping();
        if (signalled.IsCompleted)
            log.Info("received signal; shutting down", ("signal", await signalled == PosixSignal.SIGINT ? "interrupt" : "terminated"));
        if (broke is not null)
            ProcessEnd.Begin(broke);
        await server.DisposeAsync();
        await stopped.CancelAsync();
        await Task.WhenAll(watchdog, memory).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return broke;
    }

    /// <summary>Compat: the Go server ends by the signal itself, which systemd takes for a clean end; as process 1 it exits 0.</summary>
    private static int EndBy(PosixSignal signal)
    {
        ProcessEnd.BySignal(signal);
        return 0;
    }

    private static string VersionText() =>
        $"""
        etcd Version: {MemberOptions.ServerVersion}
        Git SHA: {BuildInfo.Commit ?? "Not provided"}
        Go Version: none, .NET {Environment.Version}
        Go OS/Arch: {Os.Name}/{RuntimeInformation.ProcessArchitecture switch { Architecture.X64 => "amd64", Architecture.Arm64 => "arm64", var other => other.ToString() }}
        {BuildInfo.Lines}
        """;

    private static int Print(Stream output, string text, int exitCode)
    {
        output.Write(Encoding.UTF8.GetBytes(text));
        return exitCode;
    }
}
