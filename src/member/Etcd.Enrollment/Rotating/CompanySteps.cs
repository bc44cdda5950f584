using System.Security.Cryptography.X509Certificates;
using Etcd.Certificates.Errors;
using Etcd.Certificates.Reading;
using Etcd.Enrollment.Authority;
using Etcd.Pki.Rotating;
using Etcd.Protocol.Certificates;

namespace Etcd.Enrollment.Rotating;

/// <summary>What a company's root adds to one round of a rotation: after the first step, the new CA waits for its signature.</summary>
/// <remarks>Methods throw <see cref="PkiException"/> if the request does not fit the state of the CAs.</remarks>
internal sealed class CompanySteps(RotateRequest request, ClusterAuthority own, TimeProvider clock)
{
    public const string GoOn = "run etcdctl pki rotate --ca-certificate SIGNED.pem,ROOT.pem; --ca-request FILE writes the request again, "
        + "and --self-signed goes on without it";

    private CompanyChain? Present => own.Current.Client.Company;

    /// <returns>The generation that the request leads to; null if it has neither a wish for a signing request nor a certificate.</returns>
    public long? FindGoal()
    {
        if (!request.CaRequest && request.CaCertificate.Length == 0)
            return null;
        if (own.AwaitsCompany || (request.CaRequest && own.Next is null))
            return own.Current.Generation + 1;
        if (request.CaRequest)
            throw new PkiException("another rotation is under way", "complete it first: etcdctl pki rotate");
        CaSet newest = own.Trusted[^1];
        return newest.Client.Company is not null && CertificateReader.FindAll(request.CaCertificate).Any(newest.Client.Is)
            ? newest.Generation
            : throw new PkiException("no signing request is open", "begin a rotation with one: etcdctl pki rotate --ca-request FILE");
    }

    /// <summary>The CAs after a move. If they stay as they are, the response gets the signing request.</summary>
    /// <param name="hosts">Of all members' server certificates.</param>
    public ClusterAuthority After(RotationMove move, IEnumerable<string> hosts, RotateResponse response)
    {
        // Stolen keys cannot wait for a signature.
        bool goesWithout = request.SelfSigned || response.Stolen || request.Change is { PeersOnly: true };
        if (move == RotationMove.TrustNewCas && !goesWithout)
        {
            return request.CaRequest || own.Current.Client.Company is null
                ? own.After(move, clock, request.Change) with { AwaitsCompany = request.CaRequest }
                : throw new PkiException(
                    "the CA is under a company's root, and a new one needs its signature",
                    "run etcdctl pki rotate --ca-request FILE; or --self-signed, which cuts off the clients that rely on that root");
        }
        if (move is RotationMove.MoveServers or RotationMove.MoveServersWithBridge
            && own is { ReplacesPeersOnly: false, Next.Client: { Company: not null } next })
        {
            if (!goesWithout && !request.SkipClients)
                CheckStillSound(next);
            if (move == RotationMove.MoveServersWithBridge)
                return own.After(RotationMove.MoveServers, clock) with { Bridge = HandoverTo(next).ChooseBridge() };
        }
        if (move != RotationMove.MoveCallers || !own.AwaitsCompany)
            return own.After(move, clock, request.Change);
        if (goesWithout)
            return own with { AwaitsCompany = false };
        if (request.CaCertificate.Length > 0)
        {
            Ca signed = CompanyRequest.Complete(own.Next!.Client, request.CaCertificate, hosts, clock.GetUtcNow(), Present);
            if (!request.SkipClients)
                HandoverTo(signed).Check(CertificateReader.ReadAll(request.CaCertificate));
            return new ClusterAuthority(own.Current, own.Next with { Client = signed }, own.Step) { Bridge = own.Bridge };
        }
        response.CaRequest = request.CaRequest
            ? CompanyRequest.Create(own.Next!.Client)
            : throw new PkiException("the rotation waits for the company's CA", GoOn);
        return own;
    }

    public IEnumerable<string> Notes()
    {
        if (own is not { Next.Client: var next, AwaitsCompany: false, ReplacesPeersOnly: false })
            yield break;
        if (own.Current.Client.Company is { } old)
        {
            yield return $"the company's certificate for the old CA, serial {old.Certificates[0].SerialNumber}, is valid until "
                + $"{old.End:yyyy-MM-dd}; have it revoked when the rotation is complete";
            if (next.Company?.Certificates.Any(link => CaReference.IsSameCa(link, old.Certificates[^1])) != true)
            {
                // Stored by sharp.6: a rotation that kept no spare certificates, although each earlier ca.pem has that root.
                bool hasGap = own.Current.ClientGeneration > 1 && own.Bridge == Bridge.None;
                yield return $"from step 3 on, clients that trust only \"{old.Certificates[^1].Subject}\" reject the members"
                    + (hasGap ? ", and so may those with a ca.pem from before the last rotation" : "");
            }
        }
        if (next.Company?.FindForbidden(next, ["127.0.0.1", "localhost"]) is [_, ..] local)
            yield return $"the server certificates lose {string.Join(" and ", local)}, which the company's name constraints forbid";
        if (own.Step != RotationStep.Servers || next.Company is null)
            yield break;
        X509Certificate2[] root = [next.Company.Certificates[^1]];
        Rejection[] always = ChainTrial.Of(next, Bridge.None, clock.GetUtcNow()).Judge(root);
        var trial = ChainTrial.Of(next, own.Bridge, clock.GetUtcNow());
        if (always.Length > 0)
            yield return $"{Rejection.Describe(always, "only the company's root")}; restart those with their renewed ca.pem";
        if (trial.Judge(Handover.BundleOf(own.Current.Client, own.Bridge)) is [_, ..] cutOff)
            yield return $"{Rejection.Describe(cutOff, "the earlier ca.pem")}; restart those with their renewed one";
        if (trial.Judge(root).Length > always.Length)
            yield return "some clients, such as those on OpenSSL, can use the company's root alone only after etcdctl pki retire";
    }

    private Handover HandoverTo(Ca next) => new(own.Bridge, own.Current.Client, next, clock.GetUtcNow());

    /// <summary>The rotation may have waited long for its clients.</summary>
    private void CheckStillSound(Ca next)
    {
        // Stored by sharp.6: a certificate that was accepted by weaker checks.
        if (CompanyRequest.Judge(next, [.. next.Company!.Certificates], clock.GetUtcNow()) is [_, ..] rejections)
        {
            throw new PkiException(
                Rejection.Describe(rejections, "the company's root"),
                "to go on and cut them off, run etcdctl pki rotate --skip-clients; then get another certificate with --ca-request FILE");
        }
    }
}
