namespace Etcd.Grpc.Client;

/// <summary>Why there is no connection.</summary>
public enum ConnectionFault
{
    /// <summary>Another cause, which the text names.</summary>
    Other,

    /// <summary>The name has no address.</summary>
    NoSuchHost,

    /// <summary>No process listens at the address.</summary>
    Refused,

    /// <summary>There is no route to the address.</summary>
    Unreachable,

    /// <summary>No answer within the time for an attempt.</summary>
    Silent,

    /// <summary>The server speaks TLS, and the endpoint asks for clear text.</summary>
    ServerSpeaksTls,

    /// <summary>The server speaks clear text, and the endpoint asks for TLS.</summary>
    ServerSpeaksClearText,

    /// <summary>This side does not accept the server's certificate.</summary>
    ServerNotTrusted,

    /// <summary>The server wants a certificate of the client's, or does not accept the one it has got.</summary>
    ClientNotTrusted,

    /// <summary>The server has closed the connection after the TLS handshake, without an alert. It has rejected the client's certificate,
    /// or it is stopping, or it is a load balancer without members.</summary>
    ClosedAfterHandshake,
}

/// <summary>What follows from a fault.</summary>
public static class ConnectionFaults
{
    /// <summary>Waiting does not help: a setting has to be changed.</summary>
    public static bool IsLasting(this ConnectionFault fault) => fault is ConnectionFault.NoSuchHost or ConnectionFault.ServerSpeaksTls
        or ConnectionFault.ServerSpeaksClearText or ConnectionFault.ServerNotTrusted or ConnectionFault.ClientNotTrusted;
}
