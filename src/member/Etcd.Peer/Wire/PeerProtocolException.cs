namespace Etcd.Peer.Wire;

/// <summary>Another member sent something that the protocol does not allow; the connection must be closed.</summary>
internal class PeerProtocolException(string message) : IOException(message);

/// <summary>Another member sent nothing for too long, not even heartbeats: it is gone, or the network is.</summary>
internal sealed class PeerSilentException() : PeerProtocolException("i/o timeout");
