using Etcd.Foundation;
using Etcd.Server;
using Etcd.Server.Lifecycle;
using Etcd.Store.Membership;

namespace Etcd.Enrollment.Joining;

/// <summary>The fixes for a member that <c>etcd init</c> or <c>etcd join</c> has set up, which returns by invitation.</summary>
internal sealed class ManagedAdvice : Advice
{
    public override string Replace(MemberOptions options, ulong memberId, StoredMember[] others, bool hasData) =>
        $"replace this member: stop it, {ReplaceByName(options)}";

    public override string AddAgain(MemberOptions options, StoredMember[] others) =>
        $"to let it return: {MoveAway(options)}, "
        + ShellLine.Of($"run `etcdctl member invite {options.Name:operand}` on another member, ")
        + "and run the `etcd join` command that it prints on this machine";
}
