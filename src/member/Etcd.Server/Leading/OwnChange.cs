using Etcd.Protocol.Requests;

namespace Etcd.Server.Leading;

/// <summary>Marks a change of membership that the leader decided on without a client. The audit log names the server for it.</summary>
/// <param name="voters">Those that the decision counted. It is void if another change gets into the log first.</param>
internal sealed class OwnChange(IReadOnlyList<ulong> voters) : IRequestSource
{
    public Requester Requester { get; } = new() { Via = "server" };

    public string? RecordedAs { get; set; }

    public bool HoldsFor(IReadOnlyList<ulong> currentVoters) => currentVoters.Order().SequenceEqual(voters.Order());
}
