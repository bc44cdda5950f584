using Etcd.Cli;
using Etcd.Client;
using Etcdctl.Globals;
using Etcdctl.Output;

namespace Etcdctl.Cli;

/// <summary>One run of one command, with the output format and the client that its global flags describe. Both are made when first needed.</summary>
internal sealed class Invocation(Command command, FlagSet flags, Terminal terminal, CancellationToken interrupted)
    : CommandRun(flags, terminal, interrupted)
{
    private readonly List<IDisposable> _owned = [];
    private bool _isEnvironmentApplied;
    private Printer? _printer;

    public Command Command { get; } = command;

    /// <summary>The settings of the client that was made last.</summary>
    public ClientSettings? Settings { get; private set; }

    /// <summary>Global flags, including those set by variables.</summary>
    public FlagSet Globals
    {
        get
        {
            if (!_isEnvironmentApplied)
            {
                _isEnvironmentApplied = true;
                EnvironmentFlags.Apply(this);
            }
            return Flags;
        }
    }

    public override string Format => (Command.PrintsFile ? Flags : Globals).Text("write-out");

    /// <summary>Prints in the format that <c>--write-out</c> asks for.</summary>
    public Printer Printer => _printer ??= Printer.For(Format, Globals.IsOn("hex"), Terminal);

    /// <summary>Makes a client from the global flags and logs in, so that wrong credentials are reported at once.</summary>
    public async Task<EtcdClient> ConnectAsync() => await ConnectAsync(ClientSettings.From(this));

    /// <summary>Makes a client from other settings.</summary>
    public async Task<EtcdClient> ConnectAsync(ClientSettings settings)
    {
        // A wrong output format is reported before anything is sent.
        _ = Printer;
        Settings = settings;
        EtcdClient client = await settings.ConnectAsync(Terminal, Interrupted);
        _owned.Add(client);
        return client;
    }

    /// <summary>Says in one line why a call of the client that was made last has failed, and what helps.</summary>
    public Task<string> DescribeAsync(EtcdClientException failure) => Failure.DescribeAsync(failure, Settings, Terminal);

    protected override void Dispose(bool disposing)
    {
        // The end of the process closes its connections. Cancelling a stream here would make .NET sort the names of all methods first.
        foreach (IDisposable owned in Terminal.IsConsole ? [] : _owned)
            owned.Dispose();
    }
}
