using Etcd.App.Commands.Setup;
using Etcd.Certificates.Errors;
using Etcd.Certificates.Keys;
using Etcd.Cli;
using Etcd.Enrollment.Authority;
using Etcd.Foundation;
using Etcd.Pki.Cluster;
using Etcd.Pki.Managed;
using Etcd.Server.Boot;

namespace Etcd.App.Commands.Init;

/// <summary>The CAs of a new cluster. Under a company's root they wait in the member's folder between two runs of <c>etcd init</c>.
/// </summary>
/// <param name="company">Null for self-signed CAs.</param>
/// <param name="type">Null for the default.</param>
internal sealed class NewCas(MemberFolder folder, CompanyFlags? company, KeySpec? type)
{
    /// <summary>While this copy of the request exists, the CAs beside it are kept.</summary>
    private string OpenRequest => Path.Combine(folder.Layout.AuthorityFolder, "request.csr");

    public static Flag TypeFlag() => Flag.Text(KeyTypes.Flag, "", $"kind of the keys (default ecdsa-256): {KeyTypes.Choices}");

    /// <returns>Null without that flag.</returns>
    /// <exception cref="UsageException">It is malformed, or no CAs are made.</exception>
    /// <exception cref="PkiException">This machine cannot make such a key.</exception>
    public static KeySpec? ReadType(CommandRun run, BackupFlags? from)
    {
        if (run.Flags.Text(KeyTypes.Flag) is not [_, ..] text)
            return null;
        if (from is { MakesCas: false })
            throw new UsageException("--from keeps the backup's CAs; add --new-cas, or run etcdctl pki rotate --key-type afterwards");
        KeySpec type = KeyTypes.Parse(text) ?? throw new UsageException(KeyTypes.Malformed(text));
        type.Check();
        return type;
    }

    /// <exception cref="BootException">The member could not start with ML-DSA.</exception>
    public void CheckMlDsa()
    {
        if (folder.MlDsaProblem is [_, ..] problem)
            throw new BootException($"the member in {folder.Root} cannot use ML-DSA: {problem}", "then repeat this command");
    }

    /// <summary>Writes nothing.</summary>
    /// <exception cref="BootException">The flags do not fit the folder.</exception>
    public ClusterAuthority Choose()
    {
        if (!File.Exists(OpenRequest))
        {
            return company is not { Certificates.Length: > 0 } ? ClusterAuthority.Create(TimeProvider.System, type)
                : throw new BootException(
                    $"{folder.Root} has no open signing request", "run this where --ca-request has made it, with the same --dir");
        }
        if (company is null)
        {
            throw new BootException(
                $"the CA in {folder.Root} waits for the company's signature",
                ShellLine.Of($"add --ca-certificate SIGNED.pem,ROOT.pem; or give the request up: rm {OpenRequest:path}"));
        }
        CaSet cas = folder.ReadCas().Current;
        if (type is not null && KeyTypes.NameOf(CaSet.TypeOf(cas.Client)) is var made && made != KeyTypes.NameOf(type))
        {
            throw new BootException(
                $"the open signing request is for a key of the type {made}",
                ShellLine.Of($"leave --key-type out; or give the request up: rm {OpenRequest:path}"));
        }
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
        run.Report(json => json.Member("changed", true).Member("caRequest", Path.GetFullPath(company.RequestFile)));
        return true;
    }

    /// <summary>After the member's record, so that an interrupted command can be repeated.</summary>
    public void CloseRequest() => File.Delete(OpenRequest);
}
