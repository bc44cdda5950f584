using Etcd.Archive.Stores.AzureBlob;
using Etcd.Archive.Stores.Buckets;
using Etcd.Archive.Stores.Folders;
using Etcd.Foundation.Health;

namespace Etcd.Archive.Stores;

/// <summary>The store behind an archive's URL. No method touches a disk or the network.</summary>
public static class ObjectStores
{
    /// <summary>For one call. It lets the largest object pass at about 300 kB a second.</summary>
    private static readonly TimeSpan s_timeLimit = TimeSpan.FromSeconds(30);

    /// <summary>Set by a member inside another program. The process-wide HTTP settings of AWS's SDK then stay that program's.</summary>
    public static bool SharesProcess { get; set; }

    /// <exception cref="ArchiveException">The URL is malformed. The message repeats no part that may be a secret.</exception>
    public static void Check(string url) => ArchiveUrl.Parse(url.Trim());

    /// <inheritdoc cref="Check"/>
    public static IObjectStore Open(string url) => Open(url, s_timeLimit);

    /// <summary>Opens the store for a job that would otherwise have to begin again, such as a restore. Its requests wait for some minutes
    /// while a bucket is busy or unreachable.</summary>
    /// <param name="warn">Called on any thread, when requests wait.</param>
    /// <inheritdoc cref="Check"/>
    public static IObjectStore OpenPatient(string url, Action<string> warn) => Open(url, s_timeLimit, warn: warn);

    /// <summary>The store's credentials that tell when they expire, and are not renewed.</summary>
    /// <param name="url">Empty without an archive.</param>
    public static IEnumerable<Expiry> ListExpiries(string url)
    {
        try
        {
            bool isAzure = url.Length > 0 && ArchiveUrl.Parse(url.Trim()).Cloud == Cloud.Azure;
            return !isAzure || AzureAccount.Read() is not { SasExpiry: { } end } account
                ? []
                : [new("azure-sas", "a SAS for its archive", end) { Cause = $"it is in {account.SecretName}", Fix = AzureAccount.SasFix }];
        }
        catch (ArchiveException)
        {
            return []; // The archive's own check reports that.
        }
    }

    internal static IObjectStore Open(string url, TimeSpan timeLimit, TimeProvider? clock = null, Action<string>? warn = null)
    {
        clock ??= TimeProvider.System;
        url = url.Trim(); // An environment file keeps a blank at the end of a line.
        (Cloud? cloud, string bucket, string path) = ArchiveUrl.Parse(url);
        return cloud is null
            ? new FolderStore(url, path, timeLimit)
            : cloud.Open(new BucketPlace(url, bucket, path, timeLimit, clock) { Patience = warn is null ? null : new(warn, clock) });
    }
}
