using System.Net.Security;
using Etcd.App.Commands.Service;
using Etcd.Certificates.Files;
using Etcd.Certificates.Keys;
using Etcd.Certificates.Verifying;
using Etcd.Client;
using Etcd.Cryptography.EncryptedKeys;
using Etcd.Enrollment.Joining;
using Etcd.Foundation;
using Etcd.Pki.Cluster;
using Etcd.Protocol.Rpc;

namespace Etcd.App.Commands.Setup;

/// <summary>Verifies for <c>--if-needed</c> that a machine is the member that the flags describe. It writes nothing.</summary>
internal sealed class FinishedSetup(MemberPlan plan, MemberFolder folder, MemberRecord record)
{
    private static readonly TimeSpan s_askLimit = TimeSpan.FromSeconds(10);

    /// <summary>The settings that follow from the flags. The operator is free to edit others, such as the listen URLs.</summary>
    private static readonly string[] s_compared =
        ["name", "initial-advertise-peer-urls", "advertise-client-urls", "other-names", "data-dir", "ca-dir"];

    private string JoinAgain => ShellLine.Of($"stop it, move {Path.Combine(folder.DataDirectory, "member")} away if it exists, "
        + $"and run `etcd join` with a token from `etcdctl member invite {plan.Name}`");

    /// <exception cref="JoinException">It is not that member, or the cluster does not confirm it.</exception>
    public async Task VerifyAsync(Invitation? invitation, CancellationToken cancellationToken)
    {
        CheckFiles();
        CheckSettings();
        if (invitation is not null && !folder.HasCaOf(invitation))
            throw OtherCluster();
        CheckData();
        // The only member of a cluster cannot have been removed, so it need not be running.
        if (record.Peers.Count == 0 && invitation is null)
            return;
        MemberListResponse list = await AskClusterAsync(cancellationToken);
        // A cluster that was restored from a backup has the same CAs as its original.
        if (invitation is not null && invitation.ClusterId != list.Header.ClusterId)
            throw OtherCluster();
        Member self = list.Members.FirstOrDefault(member => member.ID == record.Id)
            ?? throw new JoinException($"{plan.Name} ({record.Id:x}) was removed from its cluster", JoinAgain);
        if (!self.PeerURLs.Contains(folder.PeerUrl, StringComparer.OrdinalIgnoreCase))
        {
            throw new JoinException(
                $"the cluster has {plan.Name} at {string.Join(", ", self.PeerURLs)}, not at {folder.PeerUrl}",
                ShellLine.Of($"if the member has moved, and this is not a copy: "
                    + $"etcdctl member update {record.Id:x} --peer-urls={folder.PeerUrl}"));
        }
    }

    private void CheckFiles()
    {
        string[] written = [folder.Settings.Path, folder.ClientFile, .. folder.IsPackaged ? [PackagedService.DropIn] : (string[])[]];
        if (written.FirstOrDefault(static path => !File.Exists(path)) is { } missing)
            throw new JoinException($"this machine was set up as a member, but {missing} is missing", $"put it back; or {JoinAgain}");
        _ = folder.ReadCas();
    }

    private void CheckSettings()
    {
        // The values are not shown, because the location of a key may contain a PIN.
        string[] different = [.. folder.OwnSettings()
            .Where(each => (s_compared.Contains(each.Key) || plan.Settings.ContainsKey(each.Key)) && !IsSet(each.Key, each.Value))
            .Select(static each => each.Key)];
        if (different.Length > 0)
        {
            throw new JoinException(
                $"this machine is already a member, and the flags differ from its settings in: {string.Join(", ", different)}",
                $"correct the flags; or, to change the member, edit {folder.Settings.Path} and restart it");
        }
    }

    private bool IsSet(string flag, string value) => (flag, folder.Settings.Values.GetValueOrDefault(flag, "")) switch
    {
        ("certificate-lifetime", var present) => GoDuration.TryParse(present, out TimeSpan time) && GoDuration.Format(time) == value,
        ("other-names", var present) => present.Split(',').ToHashSet(StringComparer.Ordinal).SetEquals(value.Split(',')),
        (_, var present) => present == value,
    };

    private void CheckData()
    {
        bool isEmpty = folder.LogFiles.All(static file => file.Length == 0);
        if (record.Stage == MemberStage.Rejoining || (record.Stage == MemberStage.Running && isEmpty))
        {
            throw new JoinException(
                $"{plan.Name} has been a member, and has lost its data in {folder.DataDirectory}",
                record.Peers.Count > 0 ? "start it, and it rejoins by itself" : "put the data back, or run `etcdutl restore`");
        }
    }

    /// <summary>Reads the member list through a quorum, because a single member may not know of a removal yet.</summary>
    private async Task<MemberListResponse> AskClusterAsync(CancellationToken cancellationToken)
    {
        string list = File.Exists(folder.Endpoints.ListFile) ? InputFile.ReadText(folder.Endpoints.ListFile) : "";
        string[] endpoints =
            [.. list.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries).Union([folder.ClientUrl])];
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        List<string> failures = [];
        EtcdClientOptions root = AsRoot(new EtcdClientOptions { Endpoints = endpoints, RequestTimeout = s_askLimit });
        await foreach (Task<MemberListResponse> call in Task.WhenEach(endpoints.Select(endpoint => AskAsync(root, endpoint, either.Token))))
        {
            try
            {
                MemberListResponse members = await call;
                await either.CancelAsync();
                return members;
            }
            catch (EtcdClientException failure)
            {
                failures.Add(failure.Message);
            }
        }
        throw new JoinException(
            $"the cluster does not confirm that {plan.Name} ({record.Id:x}) is still a member: {string.Join("; ", failures.Distinct())}",
            $"start the members that are down, and repeat this command. If {plan.Name} was removed, {JoinAgain}");
    }

    private static async Task<MemberListResponse> AskAsync(EtcdClientOptions root, string endpoint, CancellationToken cancellationToken)
    {
        using var client = new EtcdClient(root with { Endpoints = [endpoint] });
        return await client.Cluster.ListAsync(isSerializable: false, cancellationToken);
    }

    /// <summary>A member that has not started since the last boot has only the sealed form of root's key.</summary>
    private EtcdClientOptions AsRoot(EtcdClientOptions options)
    {
        PairPath root = folder.Layout.Client;
        string key = folder.OpenFiles().ReadSecretText(File.Exists(root.SealedKey) ? root.SealedKey : root.Key);
        SslClientAuthenticationOptions tls = options.WithTls(folder.Layout.ClientTrustFile).Tls!;
        tls.ClientCertificateContext = KeyPair.Read(
            new("--cert", root.Certificate, InputFile.ReadText(root.Certificate)), new("--key", root.Key, key), KeyProtection.None).Context;
        return options with { Tls = WeakIdentity.Allow(tls) };
    }

    private JoinException OtherCluster() => new(
        $"{plan.Name} is already a member of another cluster than the token's, or the token is from before a restore or a CA rotation",
        "check which cluster made the token; to verify the present membership, leave the token out");
}
