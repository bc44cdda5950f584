using Etcd.Cli;
using Etcdctl.Cli;

namespace Etcdctl.Globals;

/// <summary>What <c>--command-timeout</c> and <c>--dial-timeout</c> limit (apps/etcdctl/README.md#time-limits).</summary>
internal static class TimeLimits
{
    /// <summary>For short commands that Go's tool lets wait for ever. A server that is starting is up by then.</summary>
    private static readonly TimeSpan s_patient = TimeSpan.FromSeconds(30);

    /// <summary>Go's gRPC gives a connection this long, whatever the flags say.</summary>
    private static readonly TimeSpan s_goConnect = TimeSpan.FromSeconds(20);

    private static readonly TimeSpan s_headStart = TimeSpan.FromMilliseconds(300);
    private static readonly TimeSpan s_shortestDiagnosis = TimeSpan.FromMilliseconds(400), s_longestDiagnosis = TimeSpan.FromSeconds(1);

    /// <returns>Null if calls have no limit.</returns>
    public static TimeSpan? OfCall(Invocation invocation)
    {
        TimeSpan flag = invocation.Globals.Duration("command-timeout");
        return invocation.Globals.IsChanged("command-timeout") ? flag : invocation.Command.Path.Split(' ')[1..] switch
        {
            ["lock" or "elect"] => null,
            ["user" or "role", _] or ["lease", "list" or "timetolive" or "keep-alive"] or ["snapshot", "save"] => s_patient,
            _ => flag,
        };
    }

    /// <summary>Compat: Go's tool logs in within the dial time-out. Its default of 2 s is too short for a busy server.</summary>
    public static TimeSpan OfLogin(FlagSet flags) =>
        flags.IsChanged("dial-timeout") && flags.Duration("dial-timeout") > TimeSpan.Zero ? flags.Duration("dial-timeout")
        : Longer(flags.Duration("dial-timeout"), flags.Duration("command-timeout"));

    /// <summary>The limit of one attempt to connect. It ends before the call does, so that the error can name the step that hung.</summary>
    public static TimeSpan OfConnection(TimeSpan dial, TimeSpan? call) => Longer(dial, Shorter(call * 0.8, s_goConnect));

    /// <summary>How long one of several endpoints may be silent before the others are tried.</summary>
    public static TimeSpan OfHeadStart(TimeSpan? call) => Longer(TimeSpan.Zero, Shorter(call / 4, s_headStart));

    /// <summary>How long the search for the cause of a time-out may delay the exit.</summary>
    public static TimeSpan OfDiagnosis(TimeSpan? call) => Longer(s_shortestDiagnosis, Shorter(call / 5, s_longestDiagnosis));

    private static TimeSpan Longer(TimeSpan one, TimeSpan other) => one > other ? one : other;

    private static TimeSpan Shorter(TimeSpan? one, TimeSpan other) => one < other ? one.Value : other;
}
