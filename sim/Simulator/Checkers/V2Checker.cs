using System.Text.Json;
using Etcd.Protocol.Raft;
using Etcd.Protocol.Rpc;
using Etcd.Protocol.Wire;
using Etcd.Simulation.Model;
using Etcd.Store.V2;

namespace Etcd.Simulation.Checkers;

/// <summary>After each entry, a member has the model's v2 index. After a v2 request, it also has the model's tree and response.</summary>
/// <remarks>The index also counts changes of the cluster, which the model does not know. So it is taken from the store after such a
/// change, and while there are no keys, because members may then differ (docs/formats/peer.md#the-v2-index).</remarks>
internal sealed class V2Checker
{
    private readonly List<V2Tree> _trees = [V2Tree.Empty];
    private ulong _firstIndex;

    public V2Tree Newest => _trees[^1];

    /// <summary>The keys that a store has, among them the hidden ones that any tree of this model has had.</summary>
    public V2Tree Read(V2Store store)
    {
        IEnumerable<string> paths = _trees.Select(static tree => tree.Nodes).Distinct().SelectMany(static nodes => nodes.Keys).Distinct();
        var nodes = Find(store, paths).Select(static node => KeyValuePair.Create(node.Path, node));
        return new V2Tree(V2Tree.Empty.Nodes.SetItems(nodes), store.Index);
    }

    /// <inheritdoc cref="StateChecker.Continue"/>
    public void Continue(int index, V2Tree tree)
    {
        _firstIndex = (ulong)index;
        _trees.Clear();
        _trees.AddRange(Enumerable.Repeat(tree, index + 1));
    }

    /// <summary>Adds the state after the next entry, which the store has just applied.</summary>
    public void Add(V2Store store, Entry entry) => _trees.Add(
        ReadRequest(entry) is { } request ? Execute(Newest, store, request).After
        : Newest.HasKeys && ChangesCluster(entry) ? Newest with { Index = Math.Max(Newest.Index, store.Index) }
        : Newest);

    /// <returns>What is wrong with a store that has just applied the entry, or null.</returns>
    public string? Judge(V2Store store, Entry entry, V2Result result)
    {
        if (entry.Index <= _firstIndex || _trees.ElementAtOrDefault((int)entry.Index) is not { } tree)
            return null;
        if (ReadRequest(entry) is not { } request)
            return CompareIndex(store, tree);
        (V2Response? expected, V2Response? actual) = (Execute(_trees[(int)entry.Index - 1], store, request).Response, Describe(result));
        return expected?.ToString() != actual?.ToString() ? $"responds {actual}, not {expected}, to {request}"
            : Compare(store, entry.Index) is { } difference ? $"{difference}, after {request}"
            : null;
    }

    /// <returns>How the store differs from the model at an index, or null.</returns>
    public string? Compare(V2Store store, ulong index)
    {
        if (index < _firstIndex || _trees.ElementAtOrDefault((int)index) is not { } tree)
            return null;
        HashSet<V2Item> found = [.. Find(store, tree.Nodes.Keys)];
        IEnumerable<V2Item> expected = tree.Nodes.Values;
        return found.SetEquals(expected) ? CompareIndex(store, tree)
            : $"has {found.Except(expected).FirstOrDefault()}, and lacks {expected.Except(found).FirstOrDefault()}";
    }

    /// <summary>A listing leaves hidden nodes out, so each of them is read by its path.</summary>
    private static IEnumerable<V2Item> Find(V2Store store, IEnumerable<string> paths) => paths
        .Where(static path => path[path.LastIndexOf('/') + 1] == '_').Prepend(V2Tree.Root)
        .Select(store.Peek).OfType<V2NodeView>().SelectMany(Flatten);

    private static string? CompareIndex(V2Store store, V2Tree tree) =>
        tree.HasKeys && store.Index != tree.Index ? $"has the v2 index {store.Index} instead of {tree.Index}" : null;

    /// <param name="store">After the request. The first key has taken one index.</param>
    private static V2Execution Execute(V2Tree before, V2Store store, Request request)
    {
        ulong index = before.HasKeys ? before.Index : store.Index - (store.HasKeys ? 1UL : 0);
        return new V2Execution(before with { Index = Math.Max(index, request.MinIndex) }, request);
    }

    /// <returns>Null unless the entry is about the keys of v2 clients.</returns>
    private static Request? ReadRequest(Entry entry) =>
        ReadV2(entry) is { } request && (request.Method == "SYNC" || request.Path.StartsWith(V2Tree.Root, StringComparison.Ordinal))
            ? request
            : null;

    private static Request? ReadV2(Entry entry)
    {
        if (entry.Type != EntryType.Normal || entry.Data.IsEmpty)
            return null;
        RaftRequestFields fields = RaftRequestFields.Parse(entry.Data.Span);
        return fields.Form == RaftRequestForm.V3 ? null : Request.Parser.ParseFrom(entry.Data.Span[fields.Body]);
    }

    private static bool ChangesCluster(Entry entry) => entry.Type == EntryType.ConfChange || ReadV2(entry) is not null
        || StateChecker.ReadLogged(entry) is { ClusterVersionSet: not null } or { ClusterMemberAttrSet: not null }
            or { DowngradeInfoSet: not null };

    private static V2Response? Describe(V2Result result) => result switch
    {
        { Error: { } error } => new($"{(int)error.Code} {error.Cause}", error.Index, []),
        { Event: { } done } => new(
            JsonNamingPolicy.CamelCase.ConvertName(done.Action.ToString()), done.EtcdIndex, [.. Flatten(done.Node)],
            done.PrevNode is { } previous ? Flatten(previous).Single() : null),
        _ => null,
    };

    private static IEnumerable<V2Item> Flatten(V2NodeView node) => node.Nodes.SelectMany(Flatten).Prepend(
        new V2Item(node.Key, node.Value, node.Expiration, node.CreatedIndex, node.ModifiedIndex) { IsDirectory = node.IsDirectory });
}
