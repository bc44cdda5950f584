namespace Etcd.Audit.Records;

/// <summary>Decides whether a verb is recorded without a policy, and whether it waits for the log in the blocking modes.</summary>
public enum VerbKind
{
    /// <summary>Recorded if it is rejected.</summary>
    Read,

    /// <summary>Always recorded.</summary>
    Change,

    /// <summary>As a read, but it never waits for the log: health checks, status and keep-alives.</summary>
    Probe,
}

/// <summary>What a request does, whatever its protocol. All of them are in <see cref="Verbs"/>.</summary>
public sealed class Verb
{
    private readonly RequestField[] _fields;

    internal Verb(string name, VerbKind kind, params RequestField[] fields) => (Name, Kind, _fields) = (name, kind, fields);

    /// <summary>As in the audit log and in policies: lower-case words, joined by dots and hyphens.</summary>
    public string Name { get; }

    public VerbKind Kind { get; }

    /// <summary>Which key-value request its message is; <c>None</c> for other messages.</summary>
    internal Protocol.Wire.RequestOpKind Operation { get; init; }

    /// <summary>The verbs of what it may do to keys.</summary>
    internal Verb[] Operations { get; set; } = [];

    /// <summary>Those of its operations that it does to each key of its request, although the request does not spell them out.</summary>
    internal Verb[] Implied { get; set; } = [];

    /// <summary>Its key may be a v2 directory, or the name of a lock or an election, which stands for all keys in it.</summary>
    internal bool HasFolders { get; set; }

    /// <summary>The only fields of its request that are ever recorded.</summary>
    internal ReadOnlySpan<RequestField> Fields => _fields;

    public override string ToString() => Name;
}
