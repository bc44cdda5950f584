using Etcd.Bolt.Format;
using Etcd.Bolt.Pages;

namespace Etcd.Bolt;

/// <summary>A bucket seen by a read transaction. Costs nothing to obtain and allocates nothing to read.</summary>
public readonly struct BoltBucket
{
    private readonly BoltReadTransaction _transaction;
    private readonly BucketValue _value;
    private readonly bool _isWriteOnce;

    internal BoltBucket(BoltReadTransaction transaction, BucketValue value, bool isWriteOnce = false)
    {
        _transaction = transaction;
        _value = value;
        _isWriteOnce = isWriteOnce;
    }

    internal BucketValue Value => _value;

    /// <summary>A counter for the bucket's owner; etcd leaves it at 0.</summary>
    public ulong Sequence => _value.Sequence;

    /// <summary>Looks a key up.</summary>
    /// <param name="key">1 to 32 768 bytes.</param>
    /// <param name="value">Points into the memory map; valid while the transaction is open.</param>
    /// <returns>False if the key is missing or names a nested bucket.</returns>
    public bool TryGet(scoped ReadOnlySpan<byte> key, out ReadOnlySpan<byte> value)
    {
        bool isFound = TryFind(_transaction.View, key, out Element element) && !element.IsBucket;
        value = isFound ? element.Value : default;
        return isFound;
    }

    /// <summary>As <see cref="TryGet"/>, for a caller who reads only a part of the value and passes that to
    /// <see cref="BoltReadTransaction.Verify"/>. After <see cref="AsWriteOnce"/>, its cost does not grow with the value.</summary>
    public bool TryGetUnverified(scoped ReadOnlySpan<byte> key, out ReadOnlySpan<byte> value)
    {
        bool isFound = TryFind(_transaction.View, key, out Element element, verifiesValue: false) && !element.IsBucket;
        value = isFound ? element.Value : default;
        return isFound;
    }

    /// <summary>As <see cref="TryGet"/>, but says where the value lies.</summary>
    public bool TryGetPlace(ReadOnlySpan<byte> key, out BoltPlace place) => TryFindPlace(key, verifiesValue: true, out place);

    /// <summary>As <see cref="TryGetUnverified"/>, but says where the value lies.</summary>
    public bool TryGetUnverifiedPlace(ReadOnlySpan<byte> key, out BoltPlace place) => TryFindPlace(key, verifiesValue: false, out place);

    /// <summary>Asks the disk for the leaves of keys that will be looked up soon: together, they take little longer than one. A
    /// hint.</summary>
    /// <param name="keys">A few dozen, one after the other.</param>
    /// <param name="keyBytes">Length of each.</param>
    public void Prefetch(ReadOnlySpan<byte> keys, int keyBytes)
    {
        DatabaseView view = _transaction.View;
        var reached = new PageId[keys.Length / keyBytes];
        Array.Fill(reached, _value.Root);
        // Level by level, because only a page says where the next one is, and how long it is itself.
        bool hasBranches = !_value.IsInline;
        for (int depth = 0; hasBranches && depth <= PageFormat.MaxDepth; depth++)
        {
            var ahead = new ReadAhead(view, isPass: false);
            hasBranches = false;
            for (int i = 0; i < reached.Length; i++)
            {
                TreePage page = view.UnverifiedPage(reached[i]);
                if (!page.IsLeaf)
                    reached[i] = page[page.FindChild(new SearchKey(keys.Slice(i * keyBytes, keyBytes)))].Child;
                ahead.Add(reached[i], pages: page.IsLeaf ? page.Overflow + 1L : 1);
                hasBranches |= !page.IsLeaf;
            }
            ahead.Flush();
        }
    }

    /// <summary>A nested bucket.</summary>
    /// <exception cref="BoltException">There is none of that name.</exception>
    public BoltBucket Bucket(ReadOnlySpan<byte> name) =>
        TryGetBucket(name, out BoltBucket bucket) ? bucket : throw new BoltException(BoltError.BucketNotFound);

    public bool TryGetBucket(ReadOnlySpan<byte> name, out BoltBucket bucket)
    {
        DatabaseView view = _transaction.View;
        bool isFound = TryFind(view, name, out Element element) && element.IsBucket;
        bucket = isFound ? new BoltBucket(_transaction, BucketValue.Read(view, element)) : default;
        return isFound;
    }

    public BoltCursor Cursor() => new(_transaction, _value);

    /// <summary>The same bucket, for a caller who knows that none of its keys has ever had another value. A look-up then verifies the
    /// record that it finds and not the pages on the way: wherever a damaged page leads, that key has the right value there.</summary>
    public BoltBucket AsWriteOnce() => new(_transaction, _value, isWriteOnce: !_value.IsInline);

    private bool TryFindPlace(ReadOnlySpan<byte> key, bool verifiesValue, out BoltPlace place)
    {
        DatabaseView view = _transaction.View;
        bool isFound = TryFind(view, key, out Element element, verifiesValue) && !element.IsBucket;
        place = isFound ? view.PlaceOf(element) : default;
        return isFound;
    }

    private bool TryFind(DatabaseView view, ReadOnlySpan<byte> key, out Element element, bool verifiesValue = true) =>
        (_isWriteOnce && view.HasChecksums && TryFind(view, key, verifiesPages: false, verifiesValue, out element))
        || TryFind(view, key, verifiesPages: true, verifiesValue, out element);

    private bool TryFind(DatabaseView view, ReadOnlySpan<byte> key, bool verifiesPages, bool verifiesValue, out Element element)
    {
        var search = new SearchKey(key);
        TreePage page = verifiesPages ? _value.RootPage(view) : view.UnverifiedPage(_value.Root);
        KeyBounds bounds = default;
        for (int depth = 0; !page.IsLeaf; depth++)
        {
            if (depth > PageFormat.MaxDepth)
                throw page.Corrupt($"tree is deeper than {PageFormat.MaxDepth} pages: it has a cycle");
            int child = page.FindChild(search, bounds);
            bounds = page.BoundsOf(child);
            PageId id = page[child].Child;
            page = verifiesPages ? view.Page(id) : view.UnverifiedPage(id);
            if (!verifiesPages && (verifiesValue || view.ExceedsCache))
                view.ReadOverflow(id, page.Overflow);
        }
        int index = page.Find(search, bounds, out bool isFound);
        element = !isFound ? default : verifiesPages ? page[index] : page.Verified(index, verifiesValue);
        return isFound;
    }
}
