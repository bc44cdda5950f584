using System.Globalization;
using System.Net;
using System.Security.Cryptography.X509Certificates;
using Etcd.Enrollment.Authority;
using Etcd.Enrollment.Renewing;
using Etcd.Protocol.Certificates;
using static Etcd.Pki.Cluster.ClusterCertificates;

namespace Etcd.Enrollment.Clients;

/// <summary>Which clients this member has seen since its start, from where, and with which certificates.</summary>
/// <remarks>Thread-safe.</remarks>
public sealed class VisitLog(TimeProvider clock)
{
    private const int MostVisits = 8192;

    /// <summary>Long enough to catch a job that runs every hour.</summary>
    internal static readonly TimeSpan Recent = TimeSpan.FromMinutes(90);

    private readonly Lock _lock = new();
    private readonly Dictionary<Visitor, Visit> _visits = [];

    /// <returns>To be disposed of when the connection ends.</returns>
    public IDisposable Begin(X509Certificate2 certificate, EndPoint? from)
    {
        string address = from is IPEndPoint { Address: var ip } ? (ip.IsIPv4MappedToIPv6 ? ip.MapToIPv4() : ip).ToString() : "local";
        var visitor = new Visitor(Holder.Of(certificate), address, certificate.Issuer);
        DateTimeOffset issued = RenewalTime.IssuedAt(certificate), end = certificate.End();
        lock (_lock)
        {
            if (!_visits.TryGetValue(visitor, out Visit? visit))
            {
                MakeRoom();
                _visits[visitor] = visit = new Visit();
            }
            (visit.Began, visit.NotAfter, visit.OverdueAt) = (clock.GetTimestamp(), end, issued + (end - issued) * OverdueShare);
            visit.Open++;
            return new Connection(this, visit);
        }
    }

    /// <summary>Clients in use whose last certificate is near its end or past it.</summary>
    /// <param name="isRemoved">Such a holder needs no certificate.</param>
    public IReadOnlyList<OverdueClient> Overdue(Func<Holder, bool> isRemoved)
    {
        DateTimeOffset now = clock.GetUtcNow();
        lock (_lock)
        {
            return [.. _visits.Where(row => row.Key.Holder.Generation.Length > 0 && !isRemoved(row.Key.Holder))
                .GroupBy(static row => (row.Key.Holder.Name, row.Key.Address), static row => row.Value)
                .Select(static same =>
                    (same.Key, Last: same.MaxBy(static visit => visit.Began)!, IsOpen: same.Any(static one => one.Open > 0)))
                .Where(row => now > row.Last.OverdueAt && (row.IsOpen || IsUsedAfterItWasOverdue(row.Last, now)))
                .Select(static row => new OverdueClient(row.Key.Name, row.Key.Address, row.Last.NotAfter))];
        }
    }

    /// <param name="newCa">Subject of the new CA of the clients.</param>
    /// <param name="isRemoved">Such a holder cannot come back.</param>
    internal List<CallerVisit> Report(string newCa, Func<Holder, bool> isRemoved)
    {
        DateTimeOffset now = clock.GetUtcNow();
        lock (_lock)
        {
            // Members call each other's client ports, too, and they need nobody's help to get new certificates.
            return [.. _visits.Where(row => (row.Key.Holder.IsClient || row.Key.Holder.MemberId == 0) && !isRemoved(row.Key.Holder))
                .Select(row => new CallerVisit
                {
                    Name = row.Key.Holder.Name,
                    Address = row.Key.Address,
                    HasNewCa = row.Key.Issuer == newCa,
                    IsConnected = row.Value.Open > 0,
                    AgeMs = (long)clock.GetElapsedTime(row.Value.Began).TotalMilliseconds,
                    IsSuperseded = now > row.Value.NotAfter || row.Key.Holder.MemberId != 0,
                })];
        }
    }

    // A pod that has gone must not be reported for the certificate that it had.
    private bool IsUsedAfterItWasOverdue(Visit visit, DateTimeOffset now) =>
        clock.GetElapsedTime(visit.Began) is var age && age < Recent && now - age > visit.OverdueAt;

    private void MakeRoom()
    {
        if (_visits.Count < MostVisits)
            return;
        Visitor[] oldest = [.. _visits.Where(static row => row.Value.Open == 0).OrderBy(static row => row.Value.Began)
            .Take(MostVisits / 4).Select(static row => row.Key)];
        foreach (Visitor visitor in oldest)
            _visits.Remove(visitor);
    }

    private sealed record Visitor(Holder Holder, string Address, string Issuer);

    private sealed class Visit
    {
        public int Open { get; set; }

        public long Began { get; set; }

        public DateTimeOffset NotAfter { get; set; }

        public DateTimeOffset OverdueAt { get; set; }
    }

    private sealed class Connection(VisitLog log, Visit visit) : IDisposable
    {
        public void Dispose()
        {
            lock (log._lock)
                visit.Open--;
        }
    }
}

/// <summary>A client that has not renewed its certificate in time.</summary>
public sealed record OverdueClient(string Name, string Address, DateTimeOffset NotAfter)
{
    public string Warning => string.Create(
        CultureInfo.InvariantCulture,
        $"client \"{Name}\" at {Address} uses a certificate that ends at {NotAfter:u}: run etcdctl client renew with its settings");
}
