using System.Net;
using Etcd.Certificates.Names;
using Etcd.Certificates.Reading;
using Etcd.Certificates.Verifying;
using Etcd.Foundation.Logging;
using Etcd.Tls.Material;

namespace Etcd.Tls.Explaining;

/// <summary>Logs refused handshakes: etcd's line, and in the same line the cause and the fix. Once per cause and caller per
/// minute, so that a client that tries again and again does not fill the disk.</summary>
/// <remarks>Thread-safe. Bounded: with more different callers than <see cref="MostCallers"/> it forgets them all and begins anew.</remarks>
internal sealed class HandshakeLog(Logger log, TimeProvider clock)
{
    private const int MostCallers = 4096;
    private static readonly TimeSpan s_pause = TimeSpan.FromMinutes(1);

    private readonly Lock _lock = new();
    private readonly Dictionary<(IPAddress? Caller, TlsRule Rule, string Subject), Entry> _entries = [];

    /// <param name="kind">Names the listener.</param>
    /// <param name="caller">Where the other side is.</param>
    /// <param name="serverName">The host that it asked for; empty if it did not say.</param>
    public void Write(ListenerKind kind, EndPoint? caller, string serverName, TlsRefusal refusal)
    {
        string subject = refusal.Certificate is { } certificate ? SubjectName.FromDer(certificate.SubjectName).ToString() : "";
        if (!TryTakeTurn(((caller as IPEndPoint)?.Address, refusal.Rule, subject), out int suppressed))
            return;
        string where = kind switch
        {
            ListenerKind.Client or ListenerKind.V2Proxy => "rejected connection on client endpoint",
            ListenerKind.Peer => "rejected connection on peer endpoint",
            _ => "rejected connection",
        };
        // A connection that is opened and closed again is how a load balancer asks whether we live.
        if (refusal.Rule == TlsRule.Disconnected)
            log.Debug(where, [.. Fields(caller, serverName, refusal, subject, suppressed)]);
        else
            log.Warn(where, [.. Fields(caller, serverName, refusal, subject, suppressed)]);
    }

    private static List<LogField> Fields(EndPoint? caller, string serverName, TlsRefusal refusal, string subject, int suppressed)
    {
        List<LogField> fields = [new("remote-addr", caller?.ToString() ?? ""), new("server-name", serverName)];
        AlternativeNames names = refusal.Certificate is { } shown ? AlternativeNames.Of(shown) : AlternativeNames.None;
        if (refusal.Certificate is not null)
        {
            fields.Add(new("ip-addresses", names.Addresses.Select(static address => address.ToString()).ToArray()));
            fields.Add(new("dns-names", names.Dns.ToArray()));
        }
        fields.Add(new("error", refusal.Message));
        fields.Add(new("rule", refusal.Rule.ToString()));
        if (refusal.Certificate is { } certificate)
        {
            fields.Add(new("subject", subject) { NamesUsers = true });
            fields.Add(new("issuer", SubjectName.FromDer(certificate.IssuerName).ToString()));
            fields.Add(new("serial", SerialNumbers.ToDecimal(certificate)));
            fields.Add(new("usages", KeyUsages.Describe(certificate)));
            fields.Add(new("not-before", CertificateDates.Format(certificate.NotBefore)));
            fields.Add(new("not-after", CertificateDates.Format(certificate.NotAfter)));
        }
        if (refusal.Flag.Length > 0)
            fields.Add(new("flag", refusal.Flag));
        fields.Add(new("cure", refusal.Fix));
        if (suppressed > 0)
            fields.Add(new("suppressed", suppressed));
        return fields;
    }

    private bool TryTakeTurn((IPAddress? Caller, TlsRule Rule, string Subject) key, out int suppressed)
    {
        DateTimeOffset now = clock.GetUtcNow();
        lock (_lock)
        {
            suppressed = 0;
            if (_entries.TryGetValue(key, out Entry? entry) && now - entry.WrittenAt < s_pause)
            {
                entry.Suppressed++;
                return false;
            }
            suppressed = entry?.Suppressed ?? 0;
            if (_entries.Count >= MostCallers)
                _entries.Clear();
            _entries[key] = new Entry { WrittenAt = now };
            return true;
        }
    }

    private sealed class Entry
    {
        public DateTimeOffset WrittenAt { get; init; }

        public int Suppressed { get; set; }
    }
}
