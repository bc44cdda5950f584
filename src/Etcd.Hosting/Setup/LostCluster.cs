using System.Diagnostics;
using System.Net.Sockets;
using Etcd.Archive;
using Etcd.Archive.Format;
using Etcd.Archive.Reading;
using Etcd.Restoring;
using Etcd.Server.Boot;
using Etcd.Store.Membership;

namespace Etcd.Hosting.Setup;

/// <summary>Looks for signs that a cluster is not lost, or is being restored elsewhere: its clients would trust both clusters.</summary>
/// <remarks>The archive's safety does not rest on this, but on the claim. Each method throws <see cref="BootException"/>.</remarks>
/// <param name="archive">Has just been opened.</param>
internal sealed class LostCluster(OpenArchive archive, CancellationToken cancellationToken)
{
    private const string ForDrill = "for a drill, add --copy --dir drill";

    private static readonly TimeSpan s_connectLimit = TimeSpan.FromSeconds(2), s_lookInterval = TimeSpan.FromMilliseconds(500);

    private readonly Stopwatch _watched = Stopwatch.StartNew();

    /// <summary>A cluster may run and fail to archive.</summary>
    public static async Task CheckNoneRespondsAsync(IEnumerable<StoredMember> members, CancellationToken cancellationToken)
    {
        string?[] found = await Task.WhenAll(members.SelectMany(
            static member => member.PeerUrls,
            async (member, url) => await RespondsAsync(url, cancellationToken) ? $"{member.Name} at {url}" : null));
        if (found.OfType<string>().ToArray() is [_, ..] running)
        {
            throw new BootException(
                $"the cluster seems to be alive: the port of {string.Join(", ", running)} is open",
                $"{ForDrill}. A member that has survived loses less with `etcdutl recover`; otherwise stop it. "
                + "If that is another server, add --force");
        }
    }

    public async Task CheckIsSilentAsync()
    {
        archive.Progress.Show(static () => "checking that nobody writes to the archive");
        DateTimeOffset last = archive.Timelines.Max(static each => each.Head.Mark.Time);
        for (bool hasWaited = false; !hasWaited;)
        {
            hasWaited = _watched.Elapsed > OpenArchive.LongestPause || TimeProvider.System.GetUtcNow() - last > OpenArchive.LongestPause;
            if ((await Timeline.ReadAllAsync(archive.Store, cancellationToken)).FirstOrDefault(HasGrown) is { Name: var name })
            {
                throw new BootException(
                    $"the cluster is alive: it still writes to {archive.Store.Url} (timeline {name.Number}, cluster {name.ClusterId:x})",
                    $"{ForDrill}. To add this machine to it, run `etcdctl member invite NAME` there. To replace it, stop all its members");
            }
            await Task.Delay(hasWaited ? TimeSpan.Zero : s_lookInterval, cancellationToken);
        }
    }

    /// <summary>Of two restores, one creates the object. It counts until somebody writes to the archive.</summary>
    public async Task ReserveAsync(Reservation own)
    {
        Timeline newest = archive.Timelines[^1];
        string name = newest.Reader.Names.Reservation(newest.Head.Sequence);
        if (!await TryCreateAsync(name, own)
            && await ArchiveObject.ReadHeaderAsync<Reservation>(archive.Store, name, cancellationToken) is { Header: var first }
            && first != own)
        {
            throw new BootException(
                $"the cluster has already been restored on {first.Machine}, as {first.Name} at {first.PeerUrl}",
                "start that member, and add this machine with `etcdctl member invite NAME` there; if it will never run, add --force");
        }
    }

    private static async Task<bool> RespondsAsync(string peerUrl, CancellationToken cancellationToken)
    {
        if (!Uri.TryCreate(peerUrl, UriKind.Absolute, out Uri? url) || url.Scheme is not ("http" or "https"))
            return false;
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        limit.CancelAfter(s_connectLimit);
        using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        try
        {
            await socket.ConnectAsync(url.IdnHost, url.Port, limit.Token);
            return true;
        }
        catch (Exception silence) when (silence is SocketException or OperationCanceledException)
        {
            return false;
        }
    }

    private bool HasGrown(Timeline present) => archive.Timelines.All(seen => seen.End.Head.Hash != present.End.Head.Hash);

    /// <summary>A store that is full or read-only must not keep the cluster from coming back.</summary>
    private async Task<bool> TryCreateAsync(string name, Reservation own)
    {
        try
        {
            using var objects = new ObjectWriter(archive.Store);
            return (await objects.CreateAsync(name, own, payload: default, cancellationToken)).IsCreated;
        }
        catch (ArchiveException failure)
        {
            archive.Progress.Warn($"cannot note this restore in the archive, so a second one would not learn of it: {failure.Message}");
            return false;
        }
    }
}
