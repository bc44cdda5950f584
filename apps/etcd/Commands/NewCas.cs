using Etcd.Cli;
using Etcd.Enrollment.Authority;
using Etcd.Pki.Managed;
using Etcd.Pki.Text;
using Etcd.Server.Boot;

namespace Etcd.App.Commands;

/// <summary>The CAs of a new cluster. Under a company's root they wait in the member's folder between two runs of <c>etcd init</c>.
/// </summary>
/// <param name="company">Null for self-signed CAs.</param>
internal sealed class NewCas(MemberFolder folder, CompanyFlags? company)
{
    /// <summary>While this copy of the request exists, the CAs beside it are kept.</summary>
    private string OpenRequest => Path.Combine(folder.Layout.AuthorityFolder, "request.csr");

    /// <summary>Writes nothing.</summary>
    /// <exception cref="BootException">The flags do not fit the folder.</exception>
    public ClusterAuthority Choose()
    {
        if (!File.Exists(OpenRequest))
        {
            return company is not { Certificates.Length: > 0 } ? ClusterAuthority.Create(TimeProvider.System) : throw new BootException(
                $"{folder.Root} has no open signing request", "run this where --ca-request has made it, with the same --dir");
        }
        if (company is null)
        {
            throw new BootException(
                $"the CA in {folder.Root} waits for the company's signature",
                $"add --ca-certificate SIGNED.pem,ROOT.pem; or give the request up: rm {ShellWord.Quote(OpenRequest)}");
        }
        CaSet cas = folder.ReadCas().Current;
        return new ClusterAuthority(company.Certificates.Length == 0 ? cas : cas with
        {
            Client = CompanyRequest.Complete(cas.Client, company.Certificates, folder.ChosenHosts, TimeProvider.System.GetUtcNow()),
        });
    }

    /// <summary>Stores the CAs and writes the signing request, if that is what the flags ask for.</summary>
    public bool TryRequest(ClusterAuthority authority, CommandRun run)
    {
        if (company is not { RequestFile.Length: > 0 })
            return false;
        string request = CompanyRequest.Create(authority.Current.Client);
        AuthorityFolder.Write(folder.Layout.AuthorityFolder, authority, folder.OpenFiles());
        ManagedFiles.Real.WritePublic(OpenRequest, request);
        run.Terminal.Out.WriteLine(company.WriteRequest(request, "repeat this command, and add"));
        run.Report(json => json.Member("changed", true).Member("ready", false).Member("caRequest", Path.GetFullPath(company.RequestFile)));
        return true;
    }

    /// <summary>After the member's record, so that an interrupted command can be repeated.</summary>
    public void CloseRequest() => File.Delete(OpenRequest);
}
