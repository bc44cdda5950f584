using System.Net;
using System.Security.Cryptography.X509Certificates;
using Etcd.Certificates.Names;

namespace Etcd.Tls.Explaining;

/// <summary>Who is connected with which CA's certificate, and who was rejected lately.</summary>
/// <remarks>Thread-safe. Callers choose their names, and the rows end up in metrics and terminals: rows are capped in number, and names are
/// cut and reduced to harmless characters.</remarks>
internal sealed class CallerTable(TimeProvider clock)
{
    public const int MostAccepted = 256, MostRejected = 32, MostRejectedPerAddress = 4;
    private const int LongestName = 64;

    /// <summary>Long enough to catch a job that runs every hour.</summary>
    private static readonly TimeSpan s_acceptedFor = TimeSpan.FromMinutes(90);
    private static readonly TimeSpan s_rejectedFor = TimeSpan.FromMinutes(10);

    private readonly Lock _lock = new();
    private readonly Dictionary<Caller, Visit> _accepted = [];
    private readonly Dictionary<Caller, DateTimeOffset> _rejected = [];

    /// <summary>Callers with an open connection or a recent one; the detail is the issuer.</summary>
    public IReadOnlyList<Caller> Accepted
    {
        get
        {
            DateTimeOffset now = clock.GetUtcNow();
            lock (_lock)
            {
                // A caller that has come back with another CA's certificate is done with the old one.
                ILookup<(string, string), Visit> visits =
                    _accepted.ToLookup(static row => (row.Key.Address, row.Key.Name), static row => row.Value);
                return [.. _accepted
                    .Where(row => row.Value.Open > 0 || (now - row.Value.LastOpened < s_acceptedFor
                        && !visits[(row.Key.Address, row.Key.Name)].Any(other => other.LastOpened > row.Value.LastOpened)))
                    .Select(static row => row.Key)];
            }
        }
    }

    /// <summary>Callers that were rejected and have not been accepted since; the detail is the cause.</summary>
    public IReadOnlyList<Caller> Rejected
    {
        get
        {
            DateTimeOffset now = clock.GetUtcNow();
            lock (_lock)
                return [.. _rejected.Where(row => now - row.Value < s_rejectedFor).Select(static row => row.Key)];
        }
    }

    /// <returns>Is called when the connection ends.</returns>
    public Action Accept(EndPoint? from, X509Certificate2 certificate)
    {
        var caller = new Caller(AddressOf(from), NameOf(certificate.SubjectName), NameOf(certificate.IssuerName));
        lock (_lock)
        {
            foreach (Caller cured in _rejected.Keys.Where(old => old.Address == caller.Address && old.Name == caller.Name).ToArray())
                _rejected.Remove(cured);
            if (_accepted.Count >= MostAccepted && !_accepted.ContainsKey(caller) && !ForgetOldestClosed())
                caller = new Caller("other", "", caller.Detail);
            if (!_accepted.TryGetValue(caller, out Visit? visit))
                _accepted[caller] = visit = new Visit();
            visit.LastOpened = clock.GetUtcNow();
            visit.Open++;
            return () =>
            {
                lock (_lock)
                    visit.Open--;
            };
        }
    }

    /// <summary>Only rejections that concern certificates are kept: port scanners and health checks cause the others.</summary>
    public void Reject(EndPoint? from, TlsRefusal refusal)
    {
        if (refusal.Certificate is null && refusal.Rule != TlsRule.RemoteAlert)
            return;
        string name = refusal.Certificate is { } shown ? NameOf(shown.SubjectName) : "";
        var caller = new Caller(AddressOf(from), name, refusal.Rule.ToString());
        lock (_lock)
        {
            _rejected[caller] = clock.GetUtcNow();
            KeyValuePair<Caller, DateTimeOffset>[] same = [.. _rejected.Where(row => row.Key.Address == caller.Address)];
            if (same.Length > MostRejectedPerAddress)
                _rejected.Remove(same.MinBy(static row => row.Value).Key);
            if (_rejected.Count > MostRejected)
                _rejected.Remove(_rejected.MinBy(static row => row.Value).Key);
        }
    }

    private bool ForgetOldestClosed()
    {
        KeyValuePair<Caller, Visit>[] closed = [.. _accepted.Where(static row => row.Value.Open == 0)];
        return closed.Length > 0 && _accepted.Remove(closed.MinBy(static row => row.Value.LastOpened).Key);
    }

    private static string AddressOf(EndPoint? from) =>
        from is IPEndPoint { Address: var address } ? (address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address).ToString() : "local";

    private static string NameOf(X500DistinguishedName name) => string.Concat(SubjectName.FromDer(name).CommonName.Take(LongestName)
        .Select(static character =>
            char.IsAsciiLetterOrDigit(character) || " .-_:@/".Contains(character, StringComparison.Ordinal) ? character : '_'));

    private sealed class Visit
    {
        public int Open { get; set; }

        public DateTimeOffset LastOpened { get; set; }
    }
}

internal readonly record struct Caller(string Address, string Name, string Detail);
