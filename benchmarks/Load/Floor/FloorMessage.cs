namespace Etcd.Benchmarks.Load.Floor;

internal enum FloorMessage
{
    /// <summary>More records of the same message follow.</summary>
    Part,
    Request,
    Response,
    Event,
    Propose,
    Append,
    Acknowledge,

    /// <summary>Asks another member to form a quorum for some reads.</summary>
    Confirm,

    /// <summary>So many of the receiver's requests are committed or confirmed.</summary>
    Done,
}
