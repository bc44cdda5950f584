using System.Globalization;
using Etcd.Doctor.Facts;
using Etcd.Foundation;

namespace Etcd.Doctor;

/// <summary>Writes the <c>etcdctl</c> commands that findings advise.</summary>
/// <param name="etcdctl">The words with which <c>etcdctl</c> is called, with the flags that this user needs for TLS and log-in.</param>
/// <param name="endpoints">For commands that any member may answer.</param>
internal sealed class Commands(IReadOnlyList<string> etcdctl, IReadOnlyList<string> endpoints)
{
    /// <summary>With a large database, some commands take longer than the five seconds that etcdctl waits.</summary>
    public const string Patience = "--command-timeout=10m";

    /// <summary>Belongs to each fix that restarts members.</summary>
    public const string InTurn = "one member at a time, when `etcdctl member ok-to-stop NAME` allows it";

    /// <summary>Removes the history before a revision, and returns when that is done.</summary>
    public string Compact(long revision) => Anywhere(Patience, "compaction", "--physical", revision.ToString(CultureInfo.InvariantCulture));

    /// <summary>The same for the revision that is the newest when the command runs.</summary>
    public string CompactNow() => Anywhere(Patience, "compaction", "--physical", "now");

    /// <summary>A command for whichever member answers.</summary>
    public string Anywhere(params ReadOnlySpan<string> words) => Write(string.Join(',', endpoints), words);

    /// <summary>The same, for commands that must not go to this member while there are others.</summary>
    public Commands Without(MemberFacts member) => endpoints.Count > 1 ? new Commands(etcdctl, [.. endpoints.Where(endpoint => endpoint != member.Endpoint)]) : this;

    /// <summary>A command for one member.</summary>
    public string At(MemberFacts member, params ReadOnlySpan<string> words) => Write(member.Endpoint, words);

    /// <summary>A command that asks each of these members.</summary>
    public string At(IEnumerable<MemberFacts> members, params ReadOnlySpan<string> words) =>
        Write(string.Join(',', members.Select(static member => member.Endpoint)), words);

    private string Write(string endpoint, ReadOnlySpan<string> words)
    {
        // Advice that names a user replaces the one that doctor was called with.
        bool namesUser = words.ToArray().Any(IsUser);
        IEnumerable<string> start = etcdctl.Where(word => !namesUser || !IsUser(word));
        string[] all = [.. start, .. endpoint.Length > 0 ? [$"--endpoints={endpoint}"] : Array.Empty<string>(), .. words];
        return ShellLine.Of($"{all}");
    }

    private static bool IsUser(string word) => word.StartsWith("--user=", StringComparison.Ordinal);
}
