using Etcd.Api.Admission;
using Etcd.Enrollment.Clients;
using Etcd.Server;
using Etcd.Store.Auth;

namespace Etcd.Api.Certificates;

/// <summary>The quotas of <c>client add</c> and of a chart's clients, as far as this member has applied the log. Thread-safe.</summary>
internal sealed class ClientQuotas(IMember member)
{
    private volatile Parsed _last = new(null, []);

    /// <summary>Is called for every put. It returns the same list until a quota changes.</summary>
    public IReadOnlyList<PrefixQuota> Read()
    {
        (AuthView auth, Parsed last) = (member.Auth.Current, _last);
        return ReferenceEquals(auth, last.Auth) ? last.Quotas : (_last = Parse(auth, last.Quotas)).Quotas;
    }

    private static Parsed Parse(AuthView auth, PrefixQuota[] before)
    {
        PrefixQuota[] quotas = [.. StoredQuotas.InForce(auth).Select(static one => new PrefixQuota(one.Prefix, one.Bytes, one.Keys))];
        return new Parsed(auth, quotas.SequenceEqual(before) ? before : quotas);
    }

    private sealed record Parsed(AuthView? Auth, PrefixQuota[] Quotas);
}
