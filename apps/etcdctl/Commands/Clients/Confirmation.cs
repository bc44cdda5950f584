using Etcd.Cli;
using Etcd.Client;
using Etcdctl.Cli;

namespace Etcdctl.Commands.Clients;

/// <summary>Asks every member whether it has applied the end of a user's access. The command is incomplete unless all have.</summary>
/// <param name="key">The one key of the user that has ended; empty if the user or a right has.</param>
/// <param name="takeSurvey">Is called at most once, after the change.</param>
internal sealed class Confirmation(Invocation invocation, string key, Func<Task<KeySurvey>> takeSurvey)
{
    private KeySurvey? _survey;

    public Confirmation(Invocation invocation, EtcdClient client, string key = "")
        : this(invocation, key, () => KeySurvey.TakeAsync(invocation, client))
    {
    }

    public string Key => key;

    /// <summary>An earlier release does not report that it has closed a key's connections, and accepts the key if its CA is older than
    /// the list of keys.</summary>
    public bool Accepts(Gap gap) => gap.Cause == GapCause.EarlierAndCurrent && key.Length == 0;

    /// <summary>Later calls return the first survey.</summary>
    public async Task<KeySurvey> RunAsync()
    {
        if (_survey is not null)
            return _survey;
        _survey = await takeSurvey();
        if (_survey.Gaps.Where(gap => !Accepts(gap)).ToArray() is [_, ..] gaps)
        {
            invocation.End(CommandOutcome.Incomplete(
                $"not every member has confirmed the change: {string.Join("; ", gaps)}. "
                + "Such a member may serve reads with the old access until it has caught up, or is fixed"));
        }
        return _survey;
    }
}
