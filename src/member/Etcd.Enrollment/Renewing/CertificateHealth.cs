using Etcd.Enrollment.Clients;
using Etcd.Enrollment.Rotating;
using Etcd.Foundation;
using Etcd.Foundation.Health;
using Etcd.Pki.Managed;

namespace Etcd.Enrollment.Renewing;

/// <summary>What can go wrong with a managed cluster's certificates. A certificate that ends soon is not a problem there.</summary>
internal static class CertificateHealth
{
    private static readonly string[] s_request = ["pki", "rotate", "--ca-request", "ca.csr"];

    public static void Declare(
        HealthChecks health, CertificateKeeper keeper, Func<IssuedList> list, Func<string?> listFailure,
        Func<IReadOnlyList<OverdueClient>> overdue, Func<IEnumerable<ClientRole>> clients)
    {
        health.Add("certificates-renewal", HealthRisk.Clients, () => Renewal(keeper), new SharedRefresh(keeper.Check).RunAsync);
        health.Add("certificates-rotation", HealthRisk.Security, () => Rotation(keeper, list()));
        health.Add("certificates-ca", HealthRisk.Clients, () => Expiry(keeper).Concat(Company(keeper)));
        health.Add("certificates-clients", HealthRisk.Clients, () => Clients(overdue(), list()));
        health.Add("certificates-list", HealthRisk.Security, () => Listing(listFailure()).Concat(Unlisted(keeper, list(), clients())));
    }

    private static IEnumerable<HealthProblem> Renewal(CertificateKeeper keeper)
    {
        if (keeper.Failure is { } failure)
            yield return new HealthProblem(Severity.Error, "cannot renew its certificates") { Cause = failure.Message, Fix = failure.Fix };
    }

    private static IEnumerable<HealthProblem> Rotation(CertificateKeeper keeper, IssuedList list)
    {
        if (list.StolenGeneration != 0)
            yield return Run(Severity.Error, "is in a rotation for stolen keys that is not complete", "pki", "rotate");
        else if (keeper.Authority is { AwaitsCompany: true })
            yield return Run(Severity.Warning, "waits for the company to sign its new CA", s_request) with { Fix = CompanySteps.GoOn };
        else if (keeper.Authority is { Next: not null } authority)
            yield return Run(Severity.Warning, $"is at step {(int)authority.Step} of 4 of a rotation of the CAs", "pki", "rotate");
    }

    private static IEnumerable<HealthProblem> Expiry(CertificateKeeper keeper)
    {
        if (keeper.Authority is null)
            yield return new HealthProblem(Severity.Unknown, "cannot tell when its CAs expire") { Fix = "make --ca-dir readable" };
        if (keeper.CaExpiry is { } day)
            yield return Run(Severity.Warning, $"has CAs that expire on {day}", "pki", "rotate");
        if (keeper.BridgeExpiry is { } last)
        {
            yield return new HealthProblem(Severity.Warning, $"serves programs that know only an earlier CA, which expires on {last}")
            {
                Fix = "restart the clients that have run since before the last rotation, then run: etcdctl pki retire",
            };
        }
    }

    private static IEnumerable<HealthProblem> Company(CertificateKeeper keeper)
    {
        if (keeper.CompanyExpiry is { } day)
        {
            yield return Run(
                keeper.HasCompanyExpired ? Severity.Error : Severity.Warning,
                $"is rejected from {day} on by clients that trust only the company's root, when its certificate from that root ends",
                s_request);
        }
        if (keeper.ForbiddenHosts is [_, ..] hosts)
        {
            yield return new HealthProblem(Severity.Error, "has names that the company's root does not vouch for")
            {
                Cause = $"its name constraints forbid {string.Join(", ", hosts)}",
                Fix = "give the member other names, or get a certificate that permits them",
                Etcdctl = s_request,
            };
        }
    }

    private static IEnumerable<HealthProblem> Clients(IReadOnlyList<OverdueClient> overdue, IssuedList list)
    {
        if (overdue.Count > 0)
        {
            yield return new HealthProblem(Severity.Warning, "has clients that have not renewed their certificates in time")
            {
                NamesUsers = true,
                Cause = string.Join(
                    "; ", overdue.Select(static client => $"\"{client.Name}\" at {client.Address}: it ends at {client.NotAfter:u}")),
                Fix = "with each one's settings, run etcdctl client renew; for one that has ended, etcdctl client add NAME",
            };
        }
        string[] keyless = [.. list.Entries.Where(entry => entry.Value == IssuedList.NoKey && list.Of(entry.Owner).Count() == 1)
            .Select(static entry => IssuedList.HolderOf(entry.Owner)?.Name).OfType<string>()];
        if (keyless.Length > 0)
        {
            yield return new HealthProblem(
                Severity.Warning, "has clients without a key since a revocation or a rotation for stolen keys")
            {
                NamesUsers = true,
                Cause = string.Join(", ", keyless),
                Fix = "for each one that you know, run etcdctl client add NAME; for the others, etcdctl client remove NAME",
            };
        }
    }

    private static IEnumerable<HealthProblem> Listing(string? failure)
    {
        if (failure is not null)
        {
            yield return new HealthProblem(Severity.Warning, "cannot update the list of certified keys")
            {
                Cause = failure,
                Fix = "it tries again, and needs a quorum for that",
            };
        }
    }

    /// <summary>Somebody has edited the list's role, or a <c>client add</c> was interrupted. A CA older than the list has such clients
    /// anyway.</summary>
    private static IEnumerable<HealthProblem> Unlisted(CertificateKeeper keeper, IssuedList list, IEnumerable<ClientRole> clients)
    {
        string[] names = keeper.Authority?.Current.Kind != CaKind.Listed ? [] :
            [.. clients.Where(one => !list.KeysOf(Holder.Client(one.Client, one.Generation)).Any()).Select(static one => one.Client)];
        if (names.Length > 0)
        {
            yield return new HealthProblem(Severity.Warning, "has clients without a listed key, and knows them by their names alone")
            {
                NamesUsers = true,
                Cause = string.Join(", ", names.Order(StringComparer.Ordinal)),
                Fix = "with each one's settings, run etcdctl client renew; for one that has no certificate, etcdctl client add NAME",
            };
        }
    }

    private static HealthProblem Run(Severity level, string summary, params string[] command) =>
        new(level, summary) { Fix = ShellLine.Of($"etcdctl {command}"), Etcdctl = command };
}
