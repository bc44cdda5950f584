using System.Text.Unicode;
using Etcd.Cli;
using Etcd.Cli.Text;
using Etcd.Client;
using Etcd.Foundation;
using Etcd.Pki.Managed;
using Etcd.Protocol.Space;
using Etcdctl.Cli;
using Google.Protobuf;

namespace Etcdctl.Commands.Clients;

/// <summary>What <c>--quota</c> and <c>--quota-keys</c> of <c>client add</c> ask for. A figure whose flag is not given stays.</summary>
internal sealed class QuotaChange
{
    public const string BytesFlag = "quota", KeysFlag = "quota-keys";

    private const string None = "none";

    private readonly Invocation _invocation;
    private readonly long? _bytes, _keys;
    private (string Prefix, long? Bytes, long? Keys)[] _wanted = [];

    private QuotaChange(Invocation invocation)
    {
        _invocation = invocation;
        _bytes = Parse(BytesFlag, ClientQuota.ParseSize, "a size above 0, such as 100MB or 2GiB");
        _keys = Parse(KeysFlag, ClientQuota.ParseCount, "a whole number above 0");
    }

    private FlagSet Flags => _invocation.Globals;

    private bool SetsLimit => (_bytes ?? _keys) is not null;

    /// <summary>Null without those flags.</summary>
    public static QuotaChange? From(Invocation invocation)
    {
        FlagSet flags = invocation.Globals;
        if (!flags.IsChanged(BytesFlag) && !flags.IsChanged(KeysFlag))
            return null;
        return flags.IsOn("read-only") || flags.IsOn("proxy")
            ? throw Invocation.BadArguments("a quota limits everybody who writes below a prefix; give it to the client that writes there")
            : new QuotaChange(invocation);
    }

    /// <summary>Decides on the quotas before anything changes, and fails if a member would ignore them.</summary>
    /// <param name="given">The prefixes of the command line. If there are none, the change is for all that the client has.</param>
    /// <param name="account">Null for a new client.</param>
    public async Task PrepareAsync(EtcdClient client, IReadOnlyList<ByteString> given, ClientAccount? account)
    {
        ByteString[] prefixes = [.. given.Count > 0 ? given : account?.WrittenPrefixes ?? []];
        if (Array.Find(prefixes, static prefix => !Utf8.IsValid(prefix.Span)) is { } binary)
            throw Invocation.BadArguments($"only a prefix in UTF-8 can have a quota, and {GoString.Quote(binary.Span)} is not one");
        IReadOnlyList<ClientQuota> stored = account?.Quotas ?? [];
        // A quota outlasts a permission that was revoked by hand.
        IEnumerable<string> limited = given.Count > 0 ? [] : stored.Select(static quota => quota.Prefix);
        _wanted = [.. prefixes.Select(static prefix => prefix.ToStringUtf8()).Union(limited, StringComparer.Ordinal).Select(prefix => (
            prefix,
            Flags.IsChanged(BytesFlag) ? _bytes : stored.Where(one => one.Prefix == prefix).Min(static one => one.Bytes),
            Flags.IsChanged(KeysFlag) ? _keys : stored.Where(one => one.Prefix == prefix).Min(static one => one.Keys)))];
        if (!SetsLimit)
            return;
        if (_wanted.Length == 0)
            throw Invocation.BadArguments("a quota is for a prefix that the client may write; name it with --prefix");
        KeySurvey survey = await KeySurvey.TakeAsync(_invocation, client);
        IReadOnlyList<Gap> gaps = survey.Gaps;
        Gap[] ignoring = [.. gaps.Where(static gap => gap.Cause is not (GapCause.Silent or GapCause.Elsewhere))];
        if (ignoring.Length > 0 || !survey.EnforcesQuotas)
        {
            string cause = ignoring.Length > 0 ? string.Join("; ", ignoring) : "a member runs an earlier release";
            throw new ExitException(
                ExitCode.Error,
                $"not every member would enforce the quota, so nothing was changed: {cause}. "
                + "Repeat this when every member runs this release with --ca-dir");
        }
        if (gaps.Count > 0)
        {
            _invocation.End(CommandOutcome.Incomplete(
                $"not every member has confirmed that it enforces quotas: {string.Join("; ", gaps)}. "
                + "Such a member enforces this one once it has caught up, unless it runs an earlier release"));
        }
    }

    public async Task ApplyAsync(ClientAccounts accounts, ClientRole role)
    {
        foreach ((string prefix, long? bytes, long? keys) in _wanted)
            await accounts.SetQuotaAsync(new ClientQuota(role, prefix, bytes, keys));
    }

    /// <summary>Names each prefix that already holds more than its new quota.</summary>
    public async Task WarnOfExcessAsync(EtcdClient client)
    {
        foreach ((string prefix, long? bytes, long? keys) in SetsLimit ? _wanted : [])
        {
            var request = new UsageRequest { Prefix = ByteString.CopyFromUtf8(prefix), Depth = 1, Limit = 1 };
            Sizes stored = (await client.Maintenance.UsageAsync(request, endpoint: null, _invocation.Interrupted)).Total;
            if (!(stored.LiveBytes + stored.HistoryBytes > bytes || stored.Keys > keys))
                continue;
            _invocation.Terminal.Error.WriteLine(TerminalText.Printable(
                $"Warning: {GoString.Quote(prefix)} is over its quota, with {Plural.Of(stored.Keys, "key")}, "
                + $"{ByteCount.Format((ulong)stored.LiveBytes)} of data and {ByteCount.Format((ulong)stored.HistoryBytes)} of history. "
                + "Nothing was deleted. Writes that would add to the excess are rejected; a deletion frees its bytes at the next "
                + ShellLine.Of($"compaction. See: etcdctl du {prefix:operand}")));
        }
    }

    private long? Parse(string flag, Func<string, long?> parse, string expected) =>
        !Flags.IsChanged(flag) || Flags.Text(flag) == None ? null
        : parse(Flags.Text(flag)) ?? throw Invocation.BadArguments($"--{flag} is {expected}, or {None}");
}
