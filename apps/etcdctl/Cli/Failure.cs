using Etcd.Cli;
using Etcd.Client;
using Etcd.Grpc;
using Etcd.Grpc.Client;
using Etcd.Protocol.Errors;
using Etcdctl.Globals;

namespace Etcdctl.Cli;

/// <summary>Describes a failed call in one line: etcd's own text, then the endpoint, the step that failed, the cause and the fix.</summary>
internal static class Failure
{
    private const string Quorum = "quorum: the cluster has no leader, because too few members are running, or they cannot reach each other";
    private const string QuorumFix = "start the missing members; `etcdctl endpoint status -w table` with all members in --endpoints names them";
    private const string Slow = "the cluster did not finish the call in time, and a write may still take effect";
    private const string NotReady = "the member has not reached a leader since its start, which this call or its login needs";
    private const string DoctorFix = "`etcdctl doctor` finds slow disks and missing members";

    /// <summary>The line, from what is known of the call.</summary>
    /// <param name="settings">Those of the client that made the call; null: the global flags.</param>
    public static string Describe(EtcdClientException failure, ClientSettings? settings = null)
    {
        if (failure.Fault is { } fault)
        {
            string helps = failure is { Step: "resolve", IsLasting: false } ? "check /etc/resolv.conf, or write an address in --endpoints" : FixOf(fault, failure.Message);
            return $"{failure.Message}; {WithFlagsOf(settings, helps)}";
        }
        if (failure.InnerException is RpcException { Fix: { } told })
            return Line(failure, failure.Endpoint, "", told);
        (string where, string fix) = WhereAndFix(failure);
        return fix.Length == 0 ? failure.Message : Line(failure, failure.Endpoint, where, WithFlagsOf(settings, fix));
    }

    /// <summary>The same. If the call timed out, this asks whether the cluster has a leader.</summary>
    /// <param name="settings">How to connect to the members; null if the command has made no client.</param>
    public static async Task<string> DescribeAsync(EtcdClientException failure, ClientSettings? settings, Terminal terminal)
    {
        bool isDeadline = failure is { Code: StatusCode.DeadlineExceeded, Fault: null };
        if (settings is null || !(isDeadline || IsServersTimeout(failure)))
            return Describe(failure, settings);
        // A deadline that passes between two attempts belongs to no endpoint.
        IReadOnlyList<string> asked = failure.Endpoint is { } known ? [known] : settings.Endpoints;
        LeaderAnswer[] answers = await Task.WhenAll(asked.Select(endpoint => LeaderQuestion.AskAsync(endpoint, settings, terminal)));
        LeaderAnswer best = answers.Max();
        (string where, string fix) = best switch
        {
            LeaderAnswer.Silent when failure.Cause == EtcdError.NotReady.Message => (NotReady, DoctorFix),
            LeaderAnswer.NoLeader => (Quorum, QuorumFix),
            LeaderAnswer.HasLeader when isDeadline => ("the server did not finish the call in time", "raise --command-timeout"),
            LeaderAnswer.Silent when isDeadline => ("the server does not answer", "look at its log, or name other members in --endpoints"),
            _ => (Slow, DoctorFix),
        };
        return Line(failure, asked[Array.IndexOf(answers, best)], where, WithFlagsOf(settings, fix));
    }

    private static string Line(EtcdClientException failure, string? endpoint, string where, string fix)
    {
        string place = where.Length == 0 ? "" : endpoint is null ? $": {where}" : $": {endpoint}: {where}";
        return $"{failure.Description} (code = {failure.Code}){place}; {fix}";
    }

    /// <summary>The destination of a mirror has flags of its own. A fix that is another command keeps the global ones.</summary>
    private static string WithFlagsOf(ClientSettings? settings, string fix)
    {
        if (settings is not { IsMirrorDestination: true } || Has(fix, "`etcdctl "))
            return fix;
        foreach (string flag in (ReadOnlySpan<string>)["cacert", "cert", "key", "user", "password"])
            fix = fix.Replace($"--{flag}", $"--dest-{flag}", StringComparison.Ordinal);
        return fix.Replace("--endpoints", "the destination", StringComparison.Ordinal);
    }

    private static bool IsServersTimeout(EtcdClientException failure) => failure.Is(EtcdError.Timeout) || failure.Is(EtcdError.TimeoutDueToLeaderFail)
        || failure.Is(EtcdError.TimeoutDueToConnectionLost) || failure.Is(EtcdError.TimeoutWaitAppliedIndex);

    private static string FixOf(ConnectionFault fault, string text) => fault switch
    {
        // OpenSSL's words about a certificate of our own.
        _ when Has(text, "md too weak") || Has(text, "key too small") => "issue the certificate of --cert again, with SHA-256 and at least 2048 bits of RSA",
        ConnectionFault.NoSuchHost => "correct the name in --endpoints",
        ConnectionFault.Refused => "start etcd there, or correct --endpoints",
        ConnectionFault.Unreachable => "check the network, or correct --endpoints",
        ConnectionFault.Silent => "check that the machine is up and no firewall drops the connection, or correct --endpoints",
        ConnectionFault.ServerSpeaksTls => "write https:// in --endpoints and name the authority of the server's certificate with --cacert",
        ConnectionFault.ServerSpeaksClearText => "write http:// in --endpoints and leave out --cacert, --cert and --key",
        ConnectionFault.ClientNotTrusted => "name a certificate that the server accepts with --cert and --key",
        ConnectionFault.ClosedAfterHandshake => "read the reason in the server's log, and check --cert and --key",
        ConnectionFault.ServerNotTrusted when Has(text, "insecure algorithm") => "the certificate is signed with SHA-1 or MD5: issue it again with SHA-256",
        ConnectionFault.ServerNotTrusted when Has(text, "expired") => "renew the server's certificate, or correct this machine's clock",
        ConnectionFault.ServerNotTrusted when Has(text, "unknown authority") => "name the authority of the server's certificate with --cacert",
        ConnectionFault.ServerNotTrusted when Has(text, "key usage") =>
            "issue the server's certificate, and each CA above it, with the extendedKeyUsage serverAuth",
        ConnectionFault.ServerNotTrusted when Has(text, "x509:") && !Has(text, "valid for") && !Has(text, "SANs") =>
            "the server's chain breaks this rule, so issue it again; etcdctl pki check on its files names the certificate",
        ConnectionFault.ServerNotTrusted => "name the server in --endpoints as its certificate does, or give it a certificate with this name",
        _ => "check --endpoints",
    };

    private static bool Has(string text, string words) => text.Contains(words, StringComparison.Ordinal);

    private static (string Where, string Fix) WhereAndFix(EtcdClientException failure)
    {
        if (failure.Is(EtcdError.AuthFailed))
            return ("log-in: name or password are wrong", "check --user and --password");
        if (failure.Is(EtcdError.UserEmpty))
            return ("log-in: the cluster requires a user name", "name a user with --user");
        if (failure.Is(EtcdError.NoSpace))
            return ("", "free space with `etcdctl compaction REVISION`; members of Go's etcd also need `etcdctl defrag` and `etcdctl alarm disarm`");
        if (failure.Is(EtcdError.DiskFull))
            return ("", "make room on the disk of the member's data directory; writes then work again");
        if (failure.Is(EtcdError.Stopped))
            return ("the member is stopping", "its log says why; name other members in --endpoints");
        if (failure.Is(EtcdError.NoLeader) || failure.Is(EtcdError.NotReady))
            return (Quorum, QuorumFix);
        return IsServersTimeout(failure) ? (Slow, DoctorFix) : ("", "");
    }
}
