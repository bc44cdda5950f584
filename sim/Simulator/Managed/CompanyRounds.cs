using Etcd.Protocol.Certificates;
using Etcd.TestKit.Keys;

namespace Etcd.Simulation.Managed;

/// <summary>The operator's part in one rotation under a company's root: it asks for the signing request, and brings the certificate.
/// </summary>
internal sealed class CompanyRounds(TestCompany company, DateTimeOffset now)
{
    private string _certificate = "";

    public RotateRequest Complete(RotateRequest request)
    {
        (request.CaRequest, request.CaCertificate, request.SelfSigned) = (_certificate.Length == 0, _certificate, false);
        return request;
    }

    /// <remarks>It removes the request from the response, because keys differ from run to run, and a trace must not.</remarks>
    public void Sign(RotateResponse? response)
    {
        if (response is { CaRequest.Length: > 0 })
            (_certificate, response.CaRequest) = (company.Sign(response.CaRequest, now.AddMonths(-6), now.AddYears(5)), "");
    }
}
