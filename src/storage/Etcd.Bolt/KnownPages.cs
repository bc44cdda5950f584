using Etcd.Bolt.Checksums;
using Etcd.Bolt.Pages;

namespace Etcd.Bolt;

/// <summary>What the writer of a file knows of it, and an open would otherwise read the whole file for. It serves one open of that file,
/// which may have been renamed and was not changed.</summary>
public sealed class KnownPages
{
    internal KnownPages(ulong transactionId, PageBitmap? unused, ChecksumFile? checksums) =>
        (TransactionId, Unused, Checksums) = (transactionId, unused, checksums);

    internal ulong TransactionId { get; }

    /// <summary>Null if they have to be found.</summary>
    internal PageBitmap? Unused { get; }

    /// <summary>Null if the file has none.</summary>
    internal ChecksumFile? Checksums { get; }
}
