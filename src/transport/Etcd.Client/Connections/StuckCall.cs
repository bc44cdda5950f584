using Etcd.Grpc.Client;

namespace Etcd.Client.Connections;

/// <summary>What a failed call was waiting for, in the form <c>endpoint: step: cause</c>. It is the inner exception of the error that the caller
/// gets.</summary>
internal sealed class StuckCall : Exception
{
    /// <param name="problems">The problem of each member that could not be reached.</param>
    public StuckCall(IReadOnlyList<(string Endpoint, NoConnectionException Problem)> problems)
        : base(string.Join("; ", problems
            .GroupBy(static each => $"{each.Problem.Step}: {each.Problem.Cause}", static each => each.Endpoint)
            .Select(static same => $"{string.Join(", ", same)}: {same.Key}")))
    {
        if (problems.Count == 0)
            return;
        NoConnectionException first = problems[0].Problem;
        (Fault, Step, Cause) = (first.Fault, first.Step, first.Cause);
        Endpoint = string.Join(',', problems.Select(static each => each.Endpoint));
    }

    /// <summary>The call reached a member, which did not answer.</summary>
    public StuckCall(string endpoint)
        : base($"{endpoint}: no answer") => Endpoint = endpoint;

    /// <summary>The call was repeated until its time ran out, and this was the last response.</summary>
    public StuckCall(string endpoint, string response)
        : base($"{endpoint}: answer: {response}") => (Endpoint, Cause) = (endpoint, response);

    /// <summary>The member that did not answer, or all that could not be reached, with commas between them.</summary>
    public string? Endpoint { get; }

    /// <summary>What the client was doing: <c>resolve</c>, <c>connect</c>, <c>TLS</c> or <c>answer</c>.</summary>
    public string Step { get; } = "answer";

    public string Cause { get; } = "no answer";

    /// <summary>Why there was no connection; null if there was one.</summary>
    public ConnectionFault? Fault { get; }
}
