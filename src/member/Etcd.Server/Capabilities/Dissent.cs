using Etcd.Protocol.Requests;

namespace Etcd.Server.Capabilities;

/// <summary>How likely it is that another member runs a release of Go's etcd that a <see cref="Dispute"/> concerns. The values
/// ascend.</summary>
public enum Dissent
{
    /// <summary>Every member agrees with this one.</summary>
    None,

    /// <summary>A member agreed when it last responded. It has been away since, and may return as such a release.</summary>
    Possible,

    /// <summary>A member has not responded since this one started, and the cluster version allows such a release.</summary>
    Unknown,

    /// <summary>A member ran such a release when it last responded.</summary>
    Known,
}
