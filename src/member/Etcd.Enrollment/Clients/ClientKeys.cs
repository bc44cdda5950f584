using Etcd.Certificates.Errors;
using Etcd.Enrollment.Access;
using Etcd.Pki.Managed;
using Etcd.Protocol.Certificates;
using Etcd.Protocol.Errors;
using Etcd.Server;
using Etcd.Store.Auth;

namespace Etcd.Enrollment.Clients;

/// <summary>Lists the keys of clients with their issuers and their last use, and revokes single keys. Thread-safe.</summary>
public sealed class ClientKeys
{
    private const int BytesPerEntry = 512;

    private readonly IMember _member;
    private readonly ReplicatedList _list;
    private readonly Gate _gate;
    private readonly VisitLog _visits;
    private readonly KeyUses _uses;

    internal ClientKeys(IMember member, ReplicatedList list, Gate gate, VisitLog visits, KeyUses uses) =>
        (_member, _list, _gate, _visits, _uses) = (member, list, gate, visits, uses);

    /// <summary>About the memory that the result of <see cref="ListAsync"/> takes.</summary>
    public long ListBytes => (long)BytesPerEntry * _list.Current.Entries.Count();

    /// <summary>A response also proves that no key which was revoked before the call still works at this member.</summary>
    /// <exception cref="EtcdException">There is no quorum.</exception>
    public async Task<KeysResponse> ListAsync(CancellationToken cancellationToken)
    {
        await _member.ReadBarrierAsync(cancellationToken);
        await _gate.WaitUntilRevokedAreClosedAsync(cancellationToken);
        (AuthView auth, IssuedList list) = (_member.Auth.Current, _list.Current);
        ILookup<Holder, KeyUse> uses = _visits.Uses().ToLookup(static use => use.Client);
        ILookup<Holder, string> revoked = list.Revocations.ToLookup(static one => one.Client, static one => one.Key);
        var response = new KeysResponse { AcceptsUnlisted = _gate.AcceptsUnlisted, EnforcesQuotas = true };
        foreach (Holder client in ReplicatedList.ClientsIn(auth).Select(static role => Holder.Client(role.Client, role.Generation)))
        {
            // A CA that is older than the list has certified keys which only their use reveals.
            IEnumerable<string> unlisted =
                uses[client].Select(static use => use.Key).Where(key => response.AcceptsUnlisted || list.Allows(client, key));
            foreach (string key in list.KeysOf(client).Where(IssuedList.IsKeyName).Union(unlisted).Union(revoked[client]))
                response.Keys.Add(Describe(client, key, uses[client].FirstOrDefault(use => use.Key == key), auth, list));
        }
        return response;
    }

    /// <summary>Can be repeated.</summary>
    /// <exception cref="PkiException">There is no such client, or it is the asker's own key.</exception>
    /// <exception cref="EtcdException">There is no quorum.</exception>
    public async Task RevokeAsync(RevokeRequest request, Asker asker, CancellationToken cancellationToken)
    {
        await _member.ReadBarrierAsync(cancellationToken);
        if (!IssuedList.IsKeyName(request.Key))
            throw new PkiException("a key is named by 32 hexadecimal digits", "see: etcdctl client list");
        if (ReplicatedList.ClientsIn(_member.Auth.Current).FirstOrDefault(one => one.Client == request.Name) is not { } role)
            throw new PkiException("there is no client of that name", "see: etcdctl client list");
        if (asker.User == request.Name && asker.Key == request.Key)
            throw new PkiException("a key cannot revoke itself", "use another key, or root's etcdctl.env on a member");
        var client = Holder.Client(role.Client, role.Generation);
        await _list.AddAsync(IssuedList.RevocationOf(client, request.Key), cancellationToken);
        await UnlistAsync(_list, client, request.Key, cancellationToken);
    }

    /// <summary>Takes a revoked key off the list. Members of an earlier release know no other way to end it.</summary>
    /// <exception cref="EtcdException">There is no quorum.</exception>
    internal static async Task UnlistAsync(ReplicatedList list, Holder client, string key, CancellationToken cancellationToken)
    {
        (IssuedList now, string owner) = (list.Current, IssuedList.OwnerOf(client));
        if (!now.Has(new ListEntry(owner, key)))
            return;
        // A client without any entry would be known by its name alone.
        if (now.KeysOf(client).All(other => now.IsRevoked(client, other)))
            await list.AddAsync(new ListEntry(owner, IssuedList.NoKey), cancellationToken);
        await list.RemoveAsync([new ListEntry(owner, key)], cancellationToken);
    }

    private ClientKey Describe(Holder client, string key, KeyUse? use, AuthView auth, IssuedList list)
    {
        KeyOrigin[] origins = [.. KeyOrigin.Of(list, client, key).OrderBy(static origin => origin.Time)];
        return new ClientKey
        {
            Client = client.Name,
            Key = key,
            IsRevoked = list.IsRevoked(client, key),
            IsAdministrator = auth.HasRole(client.Name, "root"),
            // Stored by sharp.7: keys without a record of their issuer.
            HasUnknownIssuer = origins.Length == 0 || origins.Any(static origin => origin.Asker is null),
            Issuers =
            {
                origins.Where(static origin => origin.Asker is not null).Select(origin => new KeyIssuer
                {
                    User = origin.Asker!.User,
                    Key = origin.Asker.Key,
                    Time = origin.Time,
                    HasLeft = origin.Asker.HasLeft(auth, list),
                }),
            },
            LastUsed = (use?.Time ?? _uses.FindStored(key))?.ToUnixTimeMilliseconds() ?? 0,
            IsConnected = use is { IsOpen: true },
        };
    }
}
