namespace Etcd.Testing;

/// <summary>What kind of server a test wants.</summary>
public sealed record EtcdTestServerOptions
{
    /// <summary>1, 3, or any other number of members.</summary>
    public int Members { get; init; } = 1;

    /// <summary>Clients use TLS. The certificates are made for this server and deleted with it.</summary>
    public bool Tls { get; init; }

    /// <summary>With <see cref="Tls"/>: clients must show a certificate, too.</summary>
    public bool RequiresClientCertificate { get; init; }

    /// <summary>The clock by which leases expire, such as a <c>FakeTimeProvider</c>; null: real time.</summary>
    /// <remarks>The server looks for expired leases twice per real second. Raft's elections, time limits, auth tokens and clients use real time.</remarks>
    public TimeProvider? Clock { get; init; }

    /// <summary>Gets the server's log, line by line; null: nobody does. Lines come from several threads.</summary>
    /// <example><c>Log = TestContext.Current.SendDiagnosticMessage</c></example>
    public Action<string>? Log { get; init; }
}
