using Etcd.Api.Archiving;
using Etcd.Api.Services;
using Etcd.Api.V2.Auth;
using Etcd.Protocol.Security;
using Etcd.Server;
using Etcd.Store.Auth;

namespace Etcd.Api.Security;

/// <summary>What a member reports to the security check. Etcd.Doctor judges it.</summary>
public sealed class SecurityFacts(IMember member, ApiOptions options, TimeProvider clock)
{
    /// <summary>The facts at present. They name paths and settings, so they are for root only.</summary>
    public SecurityFactsResponse Read()
    {
        var facts = new SecurityFactsResponse
        {
            Header = new ResponseHeaders(member).Create(),
            Members = member.Cluster.Current.Members.Count,
            ClusterVersion = member.Cluster.Current.Version is { } version ? $"{version.Major}.{version.Minor}" : "",
            Auth = ReadAuth(),
            Backup = member.Archive is not { } archive ? null : new BackupFacts
            {
                Url = archive.Url,
                IsRestorable = archive.Spans.Count > 0,
                Problems = { ArchiveHealth.ProblemsOf(archive, clock.GetUtcNow()).Select(static problem => problem.Message) },
            },
            Encryption = member.Encryption is not { } encryption ? null : new EncryptionFacts
            {
                KeySource = encryption.Location.Split(':')[0],
                HasRecoveryKey = encryption.HasRecoveryKey,
                RecoveryKeyName = encryption.HasRecoveryKey ? encryption.Key.Keys[1].KeyName : "",
                PlainFiles = encryption.PlainFiles.Count,
                ArchiveHasPlainData = encryption.ArchiveHasPlainData == true,
                ArchiveIsUnread = encryption.ArchiveHasPlainData is null,
                Problem = encryption.Problem?.Message ?? "",
                Fix = encryption.Problem?.Fix ?? "",
            },
            Audit = member.Audit?.Status is not { } audit ? null : new AuditFacts
            {
                Path = audit.Path,
                Mode = audit.Mode,
                HasPolicy = audit.HasPolicy,
                LostLines = audit.LostLines,
                Problem = audit.Problem ?? "",
            },
        };
        options.AddHostFacts(facts);
        return facts;
    }

    private AuthFacts ReadAuth()
    {
        AuthView view = member.Auth.Current;
        var v2 = new AuthDocuments(member, clock);
        bool guestsHaveRights = !v2.IsEnabled || v2.FindRole(V2Role.GuestName) is { Permissions.IsEmpty: false };
        return new AuthFacts
        {
            Enabled = view.Enabled,
            HasRootUser = view.Users.ContainsKey("root"),
            UsersWithPassword = view.Users.Values.Count(static user => !user.Password.IsEmpty),
            AdmitsLegacyClients = options.AdmitsLegacyClients,
            ServesV2 = options.EnableV2,
            V2KeysOpen = options.EnableV2 && (options.IsV2Explicit || !view.Enabled) && guestsHaveRights,
        };
    }
}
