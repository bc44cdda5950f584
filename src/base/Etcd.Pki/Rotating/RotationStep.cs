namespace Etcd.Pki.Rotating;

/// <summary>How far a rotation of the CAs is (docs/secure/pki.md#rotate-the-cas). Machines that are one step apart work together.</summary>
public enum RotationStep
{
    /// <summary>One set of CAs is trusted and signs.</summary>
    None = 0,

    /// <summary>The new CAs are trusted too, and sign nothing yet.</summary>
    Trust = 1,

    /// <summary>They sign for whoever calls: peers and clients. Server certificates stay, as clients may not have the new CA yet.</summary>
    Callers = 2,

    /// <summary>They sign everything. The old CAs are still trusted.</summary>
    Servers = 3,
}
