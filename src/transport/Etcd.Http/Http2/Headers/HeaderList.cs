namespace Etcd.Http.Http2.Headers;

/// <summary>The head of a response, or its trailers. Immutable.</summary>
/// <param name="status">HTTP status; 0 for trailers.</param>
public sealed class HeaderList(int status, params IReadOnlyList<HeaderField> fields)
{
    public int Status => status;

    public IReadOnlyList<HeaderField> Fields => fields;

    /// <summary>A list that <see cref="Repeats"/> and goes before these fields, with the status in it: what many answers have in common.</summary>
    public HeaderList? Common { get; init; }

    /// <summary>The same object will be sent many times: its fields enter the client's table, after which each takes a byte.</summary>
    public bool Repeats { get; init; }
}
