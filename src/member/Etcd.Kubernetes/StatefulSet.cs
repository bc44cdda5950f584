using System.Globalization;
using Etcd.Foundation;
using Etcd.Server;
using Etcd.Server.Boot;
using Etcd.Settings;
using Etcd.Store.Membership;

namespace Etcd.Kubernetes;

/// <summary>The StatefulSet that this member is a pod of. Thread-safe.</summary>
/// <param name="options">Its name has passed <see cref="Split"/>.</param>
/// <param name="kubernetes">Null if <c>--initial-cluster</c> lists the pods; there is no record then.</param>
internal sealed class StatefulSet(MemberOptions options, IKubernetes? kubernetes)
{
    /// <summary>As in the chart, whose Role names that many claims.</summary>
    private const int MostPods = 9;

    private static readonly TimeSpan s_restartPatience = TimeSpan.FromSeconds(2);

    private readonly IReadOnlyDictionary<string, IReadOnlyList<string>> _listed =
        InitialCluster.TryParse(options.InitialCluster, out InitialCluster? cluster, out _)
            ? cluster.PeerUrlsByName
            : new Dictionary<string, IReadOnlyList<string>>();

    public string Name { get; } = Split(options.Name)!.Value.Set;

    public int OwnOrdinal { get; } = Split(options.Name)!.Value.Ordinal;

    public IKubernetes? Kubernetes => kubernetes;

    /// <inheritdoc cref="IKubernetes.Cached"/>
    public StatefulSet Cached => field ??= new(options, kubernetes?.Cached);

    public RecordSecret Secret => new(kubernetes?.Namespace ?? "", $"{Name}-cluster");

    /// <returns>Null unless it is the name of a StatefulSet's pod, such as <c>etcd-2</c>.</returns>
    public static (string Set, int Ordinal)? Split(string pod) =>
        pod.LastIndexOf('-') is > 0 and var dash
        && int.TryParse(pod.AsSpan(dash + 1), NumberStyles.None, CultureInfo.InvariantCulture, out int ordinal)
        && pod.Length == dash + 1 + $"{ordinal}".Length
            ? (pod[..dash], ordinal)
            : null;

    public string PodName(int ordinal) => $"{Name}-{ordinal}";

    /// <summary>The headless service gives each pod a host name that begins with the pod's name.</summary>
    public string PeerUrlOf(int ordinal) => _listed.TryGetValue(PodName(ordinal), out IReadOnlyList<string>? urls)
        ? urls[0]
        : options.PeerUrls[0].Replace($"://{options.Name}.", $"://{PodName(ordinal)}.", StringComparison.Ordinal);

    /// <returns>Null for a name of anything but a pod of this set.</returns>
    public int? OrdinalOf(string pod) => Split(pod) is var (set, ordinal) && set == Name ? ordinal : null;

    /// <summary>By its peer URL, because a member has no name until it has started.</summary>
    /// <returns>Null for a member that is not a pod of this set.</returns>
    public int? OrdinalOf(StoredMember member) => member.PeerUrls
        .Select(url => (Url: url, Ordinal: OrdinalOf(PodAt(url))))
        .FirstOrDefault(each => each.Ordinal is { } ordinal && PeerUrlOf(ordinal) == each.Url).Ordinal;

    /// <exception cref="KubernetesException">It is not known.</exception>
    public Task<int> ReadReplicasAsync(CancellationToken cancellationToken) =>
        kubernetes?.ReadReplicasAsync(Name, cancellationToken) ?? Task.FromResult(_listed.Count);

    /// <exception cref="BootException">The pods are not numbered from 0, or that cannot be read.</exception>
    public async Task CheckOrdinalsAsync(CancellationToken cancellationToken)
    {
        if (kubernetes is null || await kubernetes.ReadFirstOrdinalAsync(Name, cancellationToken) is not (> 0 and var first))
            return;
        throw new BootException(
            $"the StatefulSet {Name} has ordinals.start={first}, and its pods must be numbered from 0",
            ShellLine.Of($"run: kubectl --namespace {kubernetes.Namespace} patch statefulset {Name} --patch ")
                    + """'{"spec":{"ordinals":null}}'""");
    }

    /// <returns>The claims that pods beyond the replicas have left. Nobody can say whether those volumes are empty.</returns>
    /// <exception cref="KubernetesException">That is not known.</exception>
    public async Task<IReadOnlyList<string>> FindIdleClaimsAsync(int replicas, CancellationToken cancellationToken)
    {
        List<string> found = [];
        for (int ordinal = replicas; kubernetes is not null && ordinal < MostPods; ordinal++)
        {
            if ($"data-{PodName(ordinal)}" is var claim && await kubernetes.HasClaimAsync(claim, cancellationToken))
                found.Add(claim);
        }
        return found;
    }

    /// <exception cref="KubernetesException">It cannot be read.</exception>
    public async Task<ClusterRecord> ReadRecordAsync(CancellationToken cancellationToken) => kubernetes is null
        ? ClusterRecord.None
        : ClusterRecord.Parse(await kubernetes.ReadSecretAsync(Secret.Name, cancellationToken), Secret);

    /// <summary>For a restart, which must work while Kubernetes is down.</summary>
    /// <returns>Null if it cannot be read at once.</returns>
    public async Task<ClusterRecord?> TryReadRecordAsync(TimeProvider clock, CancellationToken cancellationToken)
    {
        using var limit = new CancellationTokenSource(s_restartPatience, clock);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, cancellationToken);
        try
        {
            return await ReadRecordAsync(either.Token);
        }
        catch (Exception failure) when (failure is KubernetesException or OperationCanceledException)
        {
            cancellationToken.ThrowIfCancellationRequested();
            return null;
        }
    }

    /// <param name="changed">Made from the record that was read.</param>
    /// <exception cref="KubernetesException">It cannot be written, or has changed since it was read.</exception>
    public Task WriteRecordAsync(ClusterRecord changed, CancellationToken cancellationToken) =>
        kubernetes?.UpdateSecretAsync(Secret.Name, changed.ToData(), cancellationToken) ?? Task.CompletedTask;

    private string PodAt(string peerUrl) =>
        _listed.FirstOrDefault(pod => pod.Value.Contains(peerUrl)).Key ?? peerUrl.Split("://")[^1].Split('.')[0];
}
