using System.Net;
using System.Security.Cryptography.X509Certificates;
using Etcd.Certificates.Errors;
using Etcd.Certificates.Reading;
using Etcd.Enrollment.Access;
using Etcd.Enrollment.Authority;
using Etcd.Enrollment.Renewing;
using Etcd.Foundation;
using Etcd.Pki.Cluster;
using Etcd.Pki.Managed;
using Etcd.Protocol.Auth;
using Etcd.Protocol.Certificates;
using Etcd.Protocol.Errors;
using Etcd.Server;
using Etcd.Store.Auth;

namespace Etcd.Enrollment.Clients;

/// <summary>Issues and renews the certificates of clients. The name never comes from a CSR.</summary>
public sealed class ClientIssuer(
    IMember member, CertificateKeeper keeper, ReplicatedList list, Gate gate, VisitLog visits, TimeProvider clock)
{
    private static readonly TimeSpan s_listPatience = TimeSpan.FromSeconds(2);

    /// <summary>For a caller that is root.</summary>
    /// <exception cref="PkiException">There is no such client, or the CSR or the CA cannot be used.</exception>
    public async Task<CertificateResponse> IssueAsync(
        IssueRequest request, Asker asker, EndPoint? from, CancellationToken cancellationToken)
    {
        await member.ReadBarrierAsync(cancellationToken);
        CheckNotStolen();
        AuthView auth = member.Auth.Current;
        if (!auth.Enabled)
        {
            throw new PkiException(
                "authentication is off, so the certificate would have every right",
                auth.Users.ContainsKey("root") ? "run: etcdctl auth enable"
                    : "give each present client a user, named like its certificate, with a role; then run: "
                        + "etcdctl user add root --no-password && etcdctl auth enable");
        }
        if (ClientRole.CheckName(request.Name) is { } invalid)
            throw new PkiException(invalid);
        if (!auth.Users.TryGetValue(request.Name, out User? user) || ClientRole.Of(request.Name, user.Roles) is not { } role)
            throw new PkiException(
                $"there is no client \"{request.Name}\"", ShellLine.Of($"run: etcdctl client add {request.Name} --prefix PREFIX"));
        CertificateIssuer issuer = await keeper.NewIssuerAsync();
        Holder holder = Holder.Client(role.Client, role.Generation) with { IsProxy = request.ForProxy };
        string pem = issuer.SignRequest(request.Csr, EtcdRole.Client, holder, []);
        using X509Certificate2 certificate = CertificateReader.ReadOne(pem);
        ListEntry entry = EntryOf(certificate);
        if (list.Current.IsRevoked(holder, entry.Value))
            throw new PkiException($"the key {entry.Value} of {role.Client} was revoked", "make a new key");
        bool isNewKey = !list.Current.Has(entry);
        var origin = new KeyOrigin(holder, entry.Value, asker, clock.GetUtcNow().ToUnixTimeMilliseconds());
        await RecordAsync(origin, isNewKey, cancellationToken);
        await list.AddAsync(entry, cancellationToken);
        // Whoever removes the asker from now on sees this key. An earlier removal has not, so the asker gets no certificate.
        if (asker.HasLeft(member.Auth.Current, list.Current))
            throw new EtcdException(EtcdError.PermissionDenied);
        await list.RemoveAsync(list.Current.Of(entry.Owner).Where(static other => other.Value == IssuedList.NoKey), cancellationToken);
        // A new key has no earlier certificate that a rotation would have to wait for.
        if (isNewKey)
            visits.NoteIssued(certificate, from);
        return new CertificateResponse { Certificate = pem, Trusted = issuer.Authority.ClientBundle };
    }

    /// <summary>The client counts as renewed only when it connects with the result, which it may fail to receive or store.</summary>
    /// <param name="shown">The handshake has proven that the caller has its key.</param>
    /// <exception cref="PkiException">It is not a client's certificate, no longer counts, or the CA cannot be used.</exception>
    public async Task<CertificateResponse> RenewAsync(X509Certificate2? shown, CancellationToken cancellationToken)
    {
        if (shown is null || Holder.Of(shown) is not { IsClient: true } holder)
        {
            throw new PkiException(
                "only a certificate from etcdctl client add, or root's on a member, can be renewed",
                "as root, run: etcdctl client add NAME --out NAME");
        }
        // The CAs first: a member has those of a rotation for stolen keys only after the entry that says so.
        CertificateIssuer issuer = await keeper.NewIssuerAsync();
        CheckNotStolen();
        if (gate.WhyRejected(shown) is { } ended)
            throw new PkiException($"the certificate is not renewed: {ended}");
        await TryListAsync(EntryOf(shown), cancellationToken);
        issuer = new CertificateIssuer(issuer.Authority.ForRenewalOf(shown), issuer.Lifetime, clock);
        string pem = issuer.Sign(shown.PublicKey, EtcdRole.Client, holder, []);
        using X509Certificate2 certificate = CertificateReader.ReadOne(pem);
        if (gate.WhyRejected(certificate) is not null)
            throw new PkiException("the key must be listed before the new CA certifies it, and that needs a quorum", "try again later");
        return new CertificateResponse { Certificate = pem, Trusted = issuer.Authority.ClientBundle };
    }

    /// <summary>Its client's certificates for other keys stop working.</summary>
    /// <exception cref="EtcdException">There is no quorum.</exception>
    internal async Task EndOtherKeysAsync(X509Certificate2 certificate, CancellationToken cancellationToken)
    {
        ListEntry kept = EntryOf(certificate);
        await list.SetAsync(kept, cancellationToken);
        IEnumerable<KeyOrigin> others =
            KeyOrigin.In(list.Current).Where(origin => IssuedList.OwnerOf(origin.Client) == kept.Owner && origin.Key != kept.Value);
        await list.RemoveAsync(others.Select(static origin => origin.Line), cancellationToken);
    }

    /// <summary>It is where its client reads it, so a rotation need not wait for a connection with it.</summary>
    internal void NoteStored(X509Certificate2 certificate) => visits.NoteStored(certificate);

    private static ListEntry EntryOf(X509Certificate2 certificate) =>
        new(IssuedList.OwnerOf(Holder.Of(certificate)), IssuedList.NameOf(certificate.PublicKey));

    /// <summary>Keeps the earlier askers for the key, also an unknown one: each of them may still have a copy.</summary>
    private async Task RecordAsync(KeyOrigin origin, bool isNewKey, CancellationToken cancellationToken)
    {
        KeyOrigin[] earlier = [.. KeyOrigin.Of(list.Current, origin.Client, origin.Key)];
        if (!isNewKey && earlier.Length == 0)
            await list.AddAsync((origin with { Asker = null }).Line, cancellationToken);
        if (!earlier.Any(one => one.Asker == origin.Asker))
            await list.AddAsync(origin.Line, cancellationToken);
    }

    /// <summary>A key that is not on the list gets on it at its next renewal with a quorum.</summary>
    private async Task TryListAsync(ListEntry entry, CancellationToken cancellationToken)
    {
        // Stored by sharp.3: keys that were certified before there was a list.
        using var patience = new CancellationTokenSource(s_listPatience, clock);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(patience.Token, cancellationToken);
        try
        {
            if (member.HasLeader)
                await list.AddAsync(entry, either.Token);
        }
        catch (Exception failure) when (failure is EtcdException or OperationCanceledException)
        {
            cancellationToken.ThrowIfCancellationRequested();
        }
    }

    private void CheckNotStolen()
    {
        if (list.Current.StolenGeneration != 0)
        {
            throw new PkiException(
                "no certificate is issued or renewed during a rotation for stolen keys",
                "as root on a member, complete it with etcdctl pki rotate; then run etcdctl client add for each client");
        }
    }
}
