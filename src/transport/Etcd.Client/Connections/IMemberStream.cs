namespace Etcd.Client.Connections;

/// <summary>A stream to one of several members.</summary>
internal interface IMemberStream
{
    /// <summary>Calls to this stream's member have failed a moment ago, and those to some other member have not.</summary>
    bool HasBetterMember { get; }
}
