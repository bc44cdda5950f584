using Etcd.Bolt.Checksums;

namespace Etcd.Bolt.Pages;

/// <summary>What the writer of a file knows of it, and an open would otherwise read the whole file for.</summary>
/// <param name="Checksums">Null if it has none.</param>
internal sealed record KnownPages(ulong TransactionId, PageBitmap Unused, ChecksumFile? Checksums);
