namespace Etcd.Foundation.Threading;

/// <summary>A queue in which users take turns, so that one user's flood delays another user by one item. Each user's own items keep their
/// order. Not thread-safe.</summary>
/// <remarks>All calls without a user have the empty name, and so are one user.</remarks>
internal sealed class FairQueue<T>
{
    // Only users who have items, in the order of their turns.
    private readonly LinkedList<Line> _turns = new();
    private readonly Dictionary<string, LinkedListNode<Line>> _byUser = [];

    public int Count { get; private set; }

    /// <summary>The item whose turn it is; null if the queue is empty.</summary>
    public Place? First => _turns.First?.Value.Places.First!.Value;

    /// <param name="rank">The item passes those of the same user that have a higher rank.</param>
    public Place Enqueue(string user, T item, long rank = 0)
    {
        if (!_byUser.TryGetValue(user, out LinkedListNode<Line>? line))
            _byUser[user] = line = _turns.AddLast(new Line(user, new LinkedList<Place>()));
        var place = new Place(item, line, rank);
        LinkedListNode<Place>? before = line.Value.Places.Last;
        while (before?.Value.Rank > rank)
            before = before.Previous;
        place.Node = before is null ? line.Value.Places.AddFirst(place) : line.Value.Places.AddAfter(before, place);
        Count++;
        return place;
    }

    /// <summary>Takes <see cref="First"/>, which must exist, and gives the turn to the next user.</summary>
    public T Dequeue()
    {
        Place first = First!;
        _turns.RemoveFirst();
        _turns.AddLast(first.Line);
        Remove(first);
        return first.Item;
    }

    /// <summary>Takes an item out without using its user's turn.</summary>
    /// <returns>False if it has left the queue already.</returns>
    public bool Remove(Place place)
    {
        if (place.Node is null)
            return false;
        Line line = place.Line.Value;
        line.Places.Remove(place.Node);
        place.Node = null;
        Count--;
        if (line.Places.Count == 0)
        {
            _turns.Remove(place.Line);
            _byUser.Remove(line.User);
        }
        return true;
    }

    /// <summary>Chooses what a full queue gives up for a new item: the last item of the user who has most.</summary>
    /// <returns>Null if nobody would have more than the user of the new item. Then the new item is the one to reject.</returns>
    public Place? DisplacedBy(string user)
    {
        int own = _byUser.GetValueOrDefault(user)?.Value.Places.Count ?? 0;
        LinkedList<Place>? longest = _turns.MaxBy(static line => line.Places.Count)?.Places;
        return longest?.Count > own + 1 ? longest.Last!.Value : null;
    }

    internal sealed record Line(string User, LinkedList<Place> Places);

    internal sealed class Place(T item, LinkedListNode<Line> line, long rank)
    {
        public T Item => item;

        public LinkedListNode<Line> Line => line;

        public long Rank => rank;

        /// <summary>Null once the item has left the queue.</summary>
        public LinkedListNode<Place>? Node { get; set; }
    }
}
