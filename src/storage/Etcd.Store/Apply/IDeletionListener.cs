namespace Etcd.Store.Apply;

/// <summary>Is told of each key that an entry deletes, which a range, a lease or an expiry does not name. Apply thread.</summary>
public interface IDeletionListener
{
    void Deleted(ReadOnlySpan<byte> key);

    /// <param name="path">With the root that it lives under.</param>
    void DeletedV2(string path);
}
