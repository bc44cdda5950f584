namespace Etcd.Protocol.Requests;

/// <summary>The call that waits for a proposal. A raft entry has no address, so whoever records the entry asks here.</summary>
/// <remarks>Valid only until the call gets its result.</remarks>
public interface IRequestSource
{
    Requester Requester { get; }

    /// <summary>The verb under which its last entry was recorded, so that the call is not recorded again; null if none was.</summary>
    string? RecordedAs { get; set; }
}
