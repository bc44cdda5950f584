using System.Net;
using System.Security.Cryptography.X509Certificates;
using Etcd.Enrollment.Access;
using Etcd.Enrollment.Renewing;
using Etcd.Pki.Managed;
using Etcd.Pki.Rotating;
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

    /// <summary>A connection that was asked to end gets this long for its requests. Watches resume by themselves.</summary>
    internal static readonly TimeSpan Grace = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan s_comeBack = TimeSpan.FromSeconds(2), s_askAgain = TimeSpan.FromMinutes(10);

    private readonly Lock _lock = new();
    private readonly Dictionary<Visitor, Visit> _visits = [];

    private TimeProvider Clock => clock;

    /// <param name="drain">Makes the connection take no new requests.</param>
    /// <param name="close">Ends it.</param>
    /// <returns>To be disposed of when the connection ends.</returns>
    public IDisposable Begin(X509Certificate2 certificate, EndPoint? from, Action? drain = null, Action? close = null)
    {
        (Visitor visitor, DateTimeOffset issued, DateTimeOffset end) = Read(certificate, from);
        lock (_lock)
        {
            Visit visit = Note(visitor, issued, end);
            var connection = new Connection(this, visit, drain, close);
            visit.Open.Add(connection);
            return connection;
        }
    }

    /// <summary>Notes a certificate for a new key, so that a rotation does not wait for that key. It is not a use of the certificate: the
    /// machine on which root has asked for it may never connect with it.</summary>
    internal void NoteIssued(X509Certificate2 certificate, EndPoint? from)
    {
        (Visitor visitor, DateTimeOffset issued, DateTimeOffset end) = Read(certificate, from);
        lock (_lock)
            Note(visitor, issued, end).IsOnlyIssued = true;
    }

    /// <summary>Notes a certificate that is where its client reads it. For a rotation that is as good as a connection.</summary>
    internal void NoteStored(X509Certificate2 certificate)
    {
        (Visitor visitor, DateTimeOffset issued, DateTimeOffset end) = Read(certificate, from: null);
        lock (_lock)
            Note(visitor, issued, end);
    }

    /// <summary>Drops the visits of revoked keys, which neither a rotation nor a renewal has to wait for.</summary>
    internal void ForgetRevoked(IssuedList list)
    {
        lock (_lock)
        {
            foreach (Visitor visitor in _visits.Keys.Where(one => list.IsRevoked(one.Holder, one.Key)).ToArray())
                _visits.Remove(visitor);
        }
    }

    /// <summary>One row for each key of a client that has connected.</summary>
    internal KeyUse[] Uses()
    {
        DateTimeOffset now = clock.GetUtcNow();
        lock (_lock)
        {
            return [.. _visits.Where(static row => row.Key.Holder.Generation.Length > 0 && (row.Value.Open.Count > 0 || row.Value.HasEnded))
                .Select(row => new KeyUse(
                    row.Key.Holder with { IsProxy = false }, row.Key.Key,
                    row.Value.Open.Count > 0 ? now : now - clock.GetElapsedTime(row.Value.Ended), row.Value.Open.Count > 0))
                .OrderByDescending(static use => (use.IsOpen, use.Time)).DistinctBy(static use => (use.Client, use.Key))];
        }
    }

    /// <summary>Clients in use whose last certificate is near its end or past it.</summary>
    /// <param name="isRemoved">Such a holder needs no certificate.</param>
    internal IReadOnlyList<OverdueClient> Overdue(Func<Holder, bool> isRemoved)
    {
        DateTimeOffset now = clock.GetUtcNow();
        lock (_lock)
        {
            return [.. _visits.Where(row => row.Key.Holder.Generation.Length > 0 && !isRemoved(row.Key.Holder))
                .GroupBy(static row => (row.Key.Holder.Name, row.Key.Address), static row => row.Value)
                .Select(static same =>
                    (same.Key, Last: same.MaxBy(static visit => visit.Began)!, IsOpen: same.Any(static one => one.Open.Count > 0)))
                .Where(row => now > row.Last.OverdueAt && (row.IsOpen || IsUsedAfterItWasOverdue(row.Last, now)))
                .Select(static row => new OverdueClient(row.Key.Name, row.Key.Address, row.Last.NotAfter))];
        }
    }

    /// <summary>The certificate that each key of a client has last shown or been issued, with its holder and address.</summary>
    internal IReadOnlyList<(Holder Holder, SeenCertificate Certificate)> LastCertificates()
    {
        lock (_lock)
        {
            return [.. _visits.Where(static row => row.Key.Holder.Generation.Length > 0)
                .OrderBy(static row => row.Value.IsOnlyIssued).ThenByDescending(static row => row.Value.Began)
                .DistinctBy(static row => (row.Key.Holder, row.Key.Key))
                .Select(static row => (row.Key.Holder, new SeenCertificate(
                    row.Key.Holder.Name, row.Key.Key, row.Value.IsOnlyIssued ? "" : row.Key.Address, row.Value.NotAfter)))];
        }
    }

    /// <param name="newCa">The new CA of the clients.</param>
    /// <param name="isRemoved">Such a holder cannot come back.</param>
    internal List<CallerVisit> Report(CaReference newCa, Func<Holder, bool> isRemoved)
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
                    Key = row.Key.Key,
                    HasNewCa = row.Key.Issuer.Fits(newCa),
                    IsConnected = row.Value.Open.Count > 0,
                    IsReconnecting = row.Value.Asked is { } asked && clock.GetElapsedTime(asked) < Grace + s_comeBack
                        && (row.Value.Open.Count > 0 || clock.GetElapsedTime(row.Value.Ended) < s_comeBack),
                    // Its renewal proves nothing about a program that was asked to reconnect, only a later connection does.
                    AgeMs = (long)clock.GetElapsedTime(Math.Max(row.Value.Began, row.Value.Asked ?? long.MinValue)).TotalMilliseconds,
                    IsSuperseded = now > row.Value.NotAfter || row.Key.Holder.MemberId != 0 || row.Value.IsOnlyIssued,
                })];
        }
    }

    /// <summary>Go's client reads its certificate at each handshake, but keeps a connection for ever. This makes such callers show
    /// what they have, while the old CA still counts.</summary>
    /// <param name="renewed">Names of callers that have a certificate of the new CA.</param>
    /// <param name="newCa">The new CA of the clients.</param>
    internal void AskToReconnect(IReadOnlyCollection<string> renewed, CaReference newCa)
    {
        List<Connection> asked = [];
        lock (_lock)
        {
            foreach ((Visitor visitor, Visit visit) in _visits.Where(row => !row.Key.Issuer.Fits(newCa) && row.Value.Open.Count > 0))
            {
                if (!renewed.Contains(visitor.Holder.Name) || (visit.Asked is { } last && clock.GetElapsedTime(last) < s_askAgain))
                    continue;
                visit.Asked = clock.GetTimestamp();
                asked.AddRange(visit.Open);
            }
        }
        foreach (Connection connection in asked)
            connection.Drain();
    }

    private static (Visitor Visitor, DateTimeOffset Issued, DateTimeOffset End) Read(X509Certificate2 certificate, EndPoint? from)
    {
        string address = from is IPEndPoint { Address: var ip } ? (ip.IsIPv4MappedToIPv6 ? ip.MapToIPv4() : ip).ToString() : "local";
        var shown = Credential.Of(certificate);
        return (new Visitor(shown.Holder, address, shown.Issuer, shown.Key), RenewalTime.IssuedAt(certificate), certificate.End());
    }

    /// <summary>Under the lock.</summary>
    private Visit Note(Visitor visitor, DateTimeOffset issued, DateTimeOffset end)
    {
        if (!_visits.TryGetValue(visitor, out Visit? visit))
        {
            MakeRoom();
            _visits[visitor] = visit = new Visit();
        }
        (visit.Began, visit.NotAfter, visit.OverdueAt) = (clock.GetTimestamp(), end, issued + (end - issued) * OverdueShare);
        visit.IsOnlyIssued = false;
        return visit;
    }

    // A pod that has gone must not be reported for the certificate that it had.
    private bool IsUsedAfterItWasOverdue(Visit visit, DateTimeOffset now) =>
        clock.GetElapsedTime(visit.Began) is var age && age < Recent && now - age > visit.OverdueAt;

    private void MakeRoom()
    {
        if (_visits.Count < MostVisits)
            return;
        Visitor[] oldest = [.. _visits.Where(static row => row.Value.Open.Count == 0).OrderBy(static row => row.Value.Began)
            .Take(MostVisits / 4).Select(static row => row.Key)];
        foreach (Visitor visitor in oldest)
            _visits.Remove(visitor);
    }

    private sealed record Visitor(Holder Holder, string Address, CaReference Issuer, string Key);

    private sealed class Visit
    {
        public HashSet<Connection> Open { get; } = [];

        /// <summary>When it was last asked to reconnect.</summary>
        public long? Asked { get; set; }

        public bool IsOnlyIssued { get; set; }

        /// <summary>A connection has ended, at <see cref="Ended"/>.</summary>
        public bool HasEnded { get; set; }

        public long Ended { get; set; }

        public long Began { get; set; }

        public DateTimeOffset NotAfter { get; set; }

        public DateTimeOffset OverdueAt { get; set; }
    }

    private sealed class Connection(VisitLog log, Visit visit, Action? drain, Action? close) : IDisposable
    {
        private ITimer? _deadline;

        public void Drain()
        {
            lock (log._lock)
            {
                if (!visit.Open.Contains(this))
                    return;
                _deadline ??= log.Clock.CreateTimer(_ => close?.Invoke(), null, Grace, Timeout.InfiniteTimeSpan);
            }
            drain?.Invoke();
        }

        public void Dispose()
        {
            lock (log._lock)
            {
                visit.Open.Remove(this);
                (visit.Ended, visit.HasEnded) = (log.Clock.GetTimestamp(), true);
                _deadline?.Dispose();
            }
        }
    }
}

/// <summary>A client that has not renewed its certificate in time.</summary>
public sealed record OverdueClient(string Name, string Address, DateTimeOffset NotAfter);
