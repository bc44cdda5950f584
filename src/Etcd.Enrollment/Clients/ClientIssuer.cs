using System.Net;
using System.Security.Cryptography.X509Certificates;
using Etcd.Enrollment.Authority;
using Etcd.Enrollment.Renewing;
using Etcd.Pki.Cluster;
using Etcd.Pki.Errors;
using Etcd.Pki.Inspection;
using Etcd.Protocol.Auth;
using Etcd.Protocol.Certificates;
using Etcd.Server;
using Etcd.Store.Auth;

namespace Etcd.Enrollment.Clients;

/// <summary>Issues and renews the certificates of clients. The name never comes from a CSR.</summary>
public sealed class ClientIssuer(IMember member, CertificateKeeper keeper, VisitLog visits)
{
    /// <summary>For a caller that is root.</summary>
    /// <exception cref="PkiException">There is no such client, or the CSR or the CA cannot be used.</exception>
    public async Task<CertificateResponse> IssueAsync(IssueRequest request, EndPoint? from, CancellationToken cancellationToken)
    {
        await member.ReadBarrierAsync(cancellationToken);
        AuthView auth = member.Auth.Current;
        if (!auth.Enabled)
            throw new PkiException("authentication is off, so the certificate would have every right", "run: etcdctl auth enable");
        if (ClientRole.CheckName(request.Name) is { } invalid)
            throw new PkiException(invalid);
        if (!auth.Users.TryGetValue(request.Name, out User? user) || ClientRole.Of(request.Name, user.Roles) is not { } role)
            throw new PkiException($"there is no client \"{request.Name}\"", $"run: etcdctl client add {request.Name} --prefix PREFIX");
        CertificateIssuer issuer = keeper.NewIssuer();
        return Respond(issuer, issuer.SignRequest(request.Csr, EtcdRole.Client, Holder.Client(role.Client, role.Generation), []), from);
    }

    /// <param name="shown">The handshake has proven that the caller has its key, and that its holder was not removed.</param>
    /// <exception cref="PkiException">It is not a client's certificate, or the CA cannot be used.</exception>
    public CertificateResponse Renew(X509Certificate2? shown, EndPoint? from)
    {
        if (shown is null || Holder.Of(shown) is not { IsClient: true } holder)
        {
            throw new PkiException(
                "only a certificate from etcdctl client add, or root's on a member, can be renewed",
                "as root, run: etcdctl client add NAME --out NAME");
        }
        CertificateIssuer issuer = keeper.NewIssuer();
        return Respond(issuer, issuer.Sign(shown.PublicKey, EtcdRole.Client, holder, []), from);
    }

    private CertificateResponse Respond(CertificateIssuer issuer, string pem, EndPoint? from)
    {
        using X509Certificate2 certificate = CertificateReader.ReadOne(pem);
        visits.Begin(certificate, from).Dispose();
        return new CertificateResponse { Certificate = pem, Trusted = issuer.Authority.ClientBundle };
    }
}
