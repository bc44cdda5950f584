using Etcd.Certificates.Errors;
using Etcd.Enrollment;
using Etcd.Enrollment.Clients;
using Etcd.Foundation;
using Etcd.Foundation.Logging;
using Etcd.Pki.Managed;
using Etcd.Protocol.Auth;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Rpc;
using Etcd.Server;
using Etcd.Store.Apply;
using Etcd.Store.Auth;
using Google.Protobuf;

namespace Etcd.Kubernetes.Clients;

/// <summary>Makes users, roles and Secrets agree with the ConfigMap of clients. One caller at a time; each step can be repeated.</summary>
/// <param name="secrets">Null if somebody else issues the certificates.</param>
internal sealed class DeclaredClients(IMember member, StatefulSet set, ClientSecrets? secrets, Logger log)
{
    private readonly ClientUsers _users = new(member, log);

    /// <exception cref="KubernetesException">With every failure. A client that fails does not hold the others up.</exception>
    public async Task UpdateAsync(CancellationToken cancellationToken)
    {
        KubernetesData declared = await set.Kubernetes!.ReadConfigMapAsync($"{set.Name}-clients", cancellationToken);
        await member.ReadBarrierAsync(cancellationToken);
        foreach (string gone in member.Auth.Current.Users.Keys.Except(declared.Values.Keys).Where(user => DeclaredMark.IsOn(member, user)))
        {
            await ProposeAsync(RequestKind.AuthUserDelete, new AuthUserDeleteRequest { Name = gone }, cancellationToken);
            await DeleteRolesAsync(gone, cancellationToken);
            log.Info("removed a client that is no longer declared", ("name", gone));
        }
        await (secrets?.BeginRoundAsync(declared, cancellationToken) ?? Task.CompletedTask);
        List<KubernetesException> failures = [];
        foreach ((string name, string json) in declared.Values)
        {
            try
            {
                await UpdateClientAsync(DeclaredClient.Parse(name, json), cancellationToken);
            }
            catch (Exception failure) when (failure is KubernetesException or PkiException or EtcdException)
            {
                failures.Add(failure as KubernetesException ?? new KubernetesException(
                    $"client {name}: {failure.Message}",
                    failure is PkiException { Fix.Length: > 0 } known ? known.Fix : "check its roles in the chart's values"));
            }
        }
        if (failures.Count > 0)
        {
            throw new KubernetesException(
                string.Join("; ", failures.Select(static failure => failure.Message)),
                string.Join("; ", failures.Select(static failure => failure.Fix).Distinct()));
        }
    }

    /// <summary>A missing role or password must not hold up the client's other rights, or the renewal of its certificate.</summary>
    private async Task UpdateClientAsync(DeclaredClient client, CancellationToken cancellationToken)
    {
        IKubernetes home = set.Kubernetes!.InNamespace(client.Namespace);
        try
        {
            KubernetesException? withoutPassword = await TryUpdateUserAsync(home, client, cancellationToken);
            ClientRole role = await UpdateRolesAsync(client, cancellationToken);
            await (secrets?.UpdateAsync(home, client, role, cancellationToken) ?? Task.CompletedTask);
            if (withoutPassword is not null)
                throw withoutPassword;
        }
        catch (KubernetesException denied) when (denied.IsForbidden && client.Namespace is { } other)
        {
            throw new KubernetesException(
                $"client {client.Name}: the namespace {other} is missing, or lacks the chart's Role for these pods",
                $"correct clients.{client.Name}.namespace, "
                    + ShellLine.Of($"or run `kubectl create namespace {other}`; then apply the chart again"));
        }
        if (client.Roles.FirstOrDefault(name => !CanBeGranted(name)) is { } missing)
        {
            throw new KubernetesException(
                $"client {client.Name}: there is no role {missing}",
                $"correct clients.{client.Name}.roles in the chart's values, or: "
                    + ShellLine.Of($"etcdctl role add {missing:operand}"));
        }
    }

    /// <returns>Why an existing client keeps the password that it has; null if its user is current.</returns>
    private async Task<KubernetesException?> TryUpdateUserAsync(
        IKubernetes home, DeclaredClient client, CancellationToken cancellationToken)
    {
        try
        {
            await _users.UpdateAsync(home, client, cancellationToken);
            return null;
        }
        catch (KubernetesException failure) when (DeclaredMark.IsOn(member, client.Name))
        {
            return failure;
        }
    }

    private bool CanBeGranted(string role) => role == "root" || member.Auth.Current.Roles.ContainsKey(role);

    private IReadOnlyList<string> RolesOf(string user) => member.Auth.Current.Users.GetValueOrDefault(user)?.Roles ?? [];

    private async Task<ClientRole> UpdateRolesAsync(DeclaredClient client, CancellationToken cancellationToken)
    {
        string name = client.Name;
        await AddRoleAsync(DeclaredMark.Role, cancellationToken);
        if (client.Roles.Contains(AuthView.MonitorRole))
            await AddRoleAsync(AuthView.MonitorRole, cancellationToken);
        await UpdatePermissionsAsync(DeclaredMark.Role, wanted: [], cancellationToken);
        if (ClientRole.Of(name, RolesOf(name)) is not { } role)
        {
            // A role that was left behind may be that of a removed client, whose certificates it would revive.
            await DeleteRolesAsync(name, cancellationToken);
            role = ClientRole.NewFor(name);
            await AddRoleAsync(role.Name, cancellationToken);
            log.Info("added a declared client", ("name", name));
        }
        await UpdateQuotasAsync(name, [.. client.QuotasOf(role)], cancellationToken);
        await UpdatePermissionsAsync(role.Name, client.Permissions, cancellationToken);
        string[] wanted = [DeclaredMark.Role, role.Name, .. client.Roles.Where(CanBeGranted)];
        foreach (string extra in RolesOf(name).Except(wanted))
        {
            var revoke = new AuthUserRevokeRoleRequest { Name = name, Role = extra };
            await ProposeAsync(RequestKind.AuthUserRevokeRole, revoke, cancellationToken);
        }
        foreach (string missing in wanted.Except(RolesOf(name)))
        {
            var grant = new AuthUserGrantRoleRequest { User = name, Role = missing };
            await ProposeAsync(RequestKind.AuthUserGrantRole, grant, cancellationToken);
        }
        return role;
    }

    /// <summary>A grant replaces the one for the same range, so a change of readOnly leaves no moment without the right to read.</summary>
    private async Task UpdatePermissionsAsync(string role, IReadOnlyList<Permission> wanted, CancellationToken cancellationToken)
    {
        foreach (Permission missing in wanted.Except(Granted()))
        {
            var grant = new AuthRoleGrantPermissionRequest { Name = role, Perm = missing };
            await ProposeAsync(RequestKind.AuthRoleGrantPermission, grant, cancellationToken);
        }
        foreach (Permission extra in Granted().Except(wanted))
        {
            var revoke = new AuthRoleRevokePermissionRequest { Role = role, Key = extra.Key, RangeEnd = extra.RangeEnd };
            await ProposeAsync(RequestKind.AuthRoleRevokePermission, revoke, cancellationToken);
        }

        IEnumerable<Permission> Granted() => member.Auth.Current.Roles.GetValueOrDefault(role)?.KeyPermission ?? [];
    }

    /// <summary>The new quotas come first, so a change leaves no moment without one.</summary>
    private async Task UpdateQuotasAsync(string client, ClientQuota[] wanted, CancellationToken cancellationToken)
    {
        ClientQuota[] stored = [.. StoredQuotas.AllIn(member.Auth.Current).Where(quota => quota.Owner.Client == client)];
        foreach (ClientQuota missing in wanted.Except(stored))
        {
            await AddRoleAsync(ClientQuota.RoleName, cancellationToken);
            var line = new Permission { PermType = Permission.Types.Type.Read, Key = ByteString.CopyFromUtf8(missing.Text) };
            var grant = new AuthRoleGrantPermissionRequest { Name = ClientQuota.RoleName, Perm = line };
            await ProposeAsync(RequestKind.AuthRoleGrantPermission, grant, cancellationToken);
        }
        foreach (ClientQuota extra in stored.Except(wanted))
        {
            var revoke = new AuthRoleRevokePermissionRequest { Role = ClientQuota.RoleName, Key = ByteString.CopyFromUtf8(extra.Text) };
            await ProposeAsync(RequestKind.AuthRoleRevokePermission, revoke, cancellationToken);
        }
    }

    private Task AddRoleAsync(string role, CancellationToken cancellationToken) => member.Auth.Current.Roles.ContainsKey(role)
        ? Task.CompletedTask
        : ProposeAsync(RequestKind.AuthRoleAdd, new AuthRoleAddRequest { Name = role }, cancellationToken);

    private async Task DeleteRolesAsync(string client, CancellationToken cancellationToken)
    {
        foreach (string role in member.Auth.Current.Roles.Keys.Where(role => ClientRole.Parse(role)?.Client == client))
            await ProposeAsync(RequestKind.AuthRoleDelete, new AuthRoleDeleteRequest { Role = role }, cancellationToken);
        await UpdateQuotasAsync(client, wanted: [], cancellationToken);
    }

    private Task ProposeAsync(RequestKind kind, IMessage request, CancellationToken cancellationToken) =>
        member.ProposeAsServerAsync(kind, request, cancellationToken);
}
