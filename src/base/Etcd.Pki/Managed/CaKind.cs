namespace Etcd.Pki.Managed;

/// <summary>What the cluster knows of the certificates that a CA has issued.</summary>
internal enum CaKind
{
    /// <summary>It is not one of the cluster's CAs, or a rotation has dropped it.</summary>
    Unknown,

    /// <summary>Every key that it has certified was put on the list.</summary>
    Listed,

    /// <summary>Made by a release that kept no list. Its certificates name their holders.</summary>
    Early,

    /// <summary>Made by <c>pki up</c> or another tool. Its certificates need not name a holder.</summary>
    Adopted,

    /// <summary>An earlier CA that cannot cross-sign, and so goes on signing server certificates.</summary>
    Kept,
}
