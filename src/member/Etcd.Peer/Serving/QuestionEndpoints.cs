using System.Buffers;
using System.Globalization;
using System.Text;
using System.Text.Json;
using Etcd.Foundation;
using Etcd.Foundation.GoText;
using Etcd.Foundation.Threading;
using Etcd.Http;
using Etcd.Peer.Wire;
using Etcd.Protocol.Errors;
using Etcd.Server.Peers;
using Etcd.Store.Membership;
using Microsoft.AspNetCore.Http;

namespace Etcd.Peer.Serving;

/// <summary>What other members ask about the cluster, the versions and the data (docs/formats/peer.md#questions).</summary>
internal sealed class QuestionEndpoints(IPeerAnswers answers, TimeProvider clock) : IDisposable
{
    public const string KeyPath = "/members/key", ArchivePath = "/members/archive", FitnessPath = "/members/fitness";
    public const string SessionPath = "/members/session";

    private const int MaxQuestionBytes = 4096;

    /// <summary>Each reads the whole key space.</summary>
    private const int HashesAtATime = 2;

    private static readonly IExecutor s_threads = ThreadExecutor.Instance;

    private readonly SemaphoreSlim _hashes = new(HashesAtATime);

    public Task ProbeAsync(HttpContext http)
    {
        long now = clock.UnixNanoseconds();
        return PlainReply.TextAsync(http, $$"""{"OK":true,"Now":"{{GoTime.Format(now)}}"}""" + "\n");
    }

    public Task MembersAsync(HttpContext http)
    {
        SetClusterId(http);
        return WriteMembersAsync(http);
    }

    public Task VersionAsync(HttpContext http)
    {
        PeerVersions versions = answers.Versions;
        string storage = versions.Storage.Length > 0 ? versions.Storage : "unknown";
        string ours = versions.Features is not { } features ? ""
            : $",\"features\":[{string.Join(',', features.Select(static name => $"\"{name}\""))}]";
        if (versions.V2Index is { } index)
            ours += $",\"v2index\":{index}";
        // Version texts and feature names need no JSON escapes.
        string json = $$"""{"etcdserver":"{{versions.Server}}","etcdcluster":"{{versions.Cluster}}","storage":"{{storage}}"{{ours}}}""";
        return PlainReply.TextAsync(http, json, PlainReply.Json);
    }

    public Task WrappedKeyAsync(HttpContext http) => PlainReply.BodyAsync(http, "application/octet-stream", answers.WrappedKey);

    public Task ArchiveClaimAsync(HttpContext http)
    {
        SetClusterId(http);
        return PlainReply.BodyAsync(http, "application/json", answers.ArchiveClaim);
    }

    public async Task FitnessAsync(HttpContext http) =>
        await PlainReply.BodyAsync(http, "application/json", FitnessJson.Encode(await answers.MeasureFitnessAsync()));

    public async Task SessionAsync(HttpContext http)
    {
        bool isOpen = await answers.IsSessionOpenAsync(http.Request.Headers.Authorization.ToString(), http.RequestAborted);
        await PlainReply.TextAsync(http, isOpen ? "true" : "false", "text/plain");
    }

    /// <param name="idText">The rest of the path.</param>
    public async Task PromoteAsync(HttpContext http, string idText)
    {
        SetClusterId(http);
        if (!ulong.TryParse(idText, NumberStyles.None, CultureInfo.InvariantCulture, out ulong id))
        {
            await PlainReply.ErrorAsync(http, StatusCodes.Status404NotFound, $"member {idText} not found in cluster");
            return;
        }
        EtcdError? refusal = await answers.PromoteHereAsync(id, http.Request.Headers.Authorization.ToString(), http.RequestAborted);
        if (refusal is null)
            await WriteMembersAsync(http);
        else if (refusal == EtcdError.MemberNotFound)
            await PlainReply.ErrorAsync(http, StatusCodes.Status404NotFound, "membership: ID not found");
        else if (refusal == EtcdError.MemberNotLearner)
            await PlainReply.ErrorAsync(http, StatusCodes.Status412PreconditionFailed, "membership: can only promote a learner member");
        else if (refusal == EtcdError.LearnerNotReady)
            await PlainReply.ErrorAsync(http, StatusCodes.Status412PreconditionFailed, refusal.Message);
        else if (CallerRefusals.Include(refusal))
            await PlainReply.ErrorAsync(http, StatusCodes.Status403Forbidden, refusal.Message);
        else
            await InternalErrorAsync(http);
    }

    public async Task HashKvAsync(HttpContext http)
    {
        string asked = http.Request.Headers[PeerHeaders.ClusterId].ToString();
        if (asked.Length > 0 && asked != ClusterId)
        {
            await PlainReply.ErrorAsync(http, StatusCodes.Status412PreconditionFailed, "cluster ID mismatch");
            return;
        }
        if (await ReadRevisionAsync(http) is not { } revision)
        {
            await PlainReply.ErrorAsync(http, StatusCodes.Status400BadRequest, "error unmarshalling request");
            return;
        }
        PeerHash hash = revision == PeerHash.NoRecords
            ? answers.HashKv(revision, http.RequestAborted)
            : await HashInTurnAsync(revision, http.RequestAborted);
        if (hash.Refusal is { } refusal)
        {
            await PlainReply.ErrorAsync(http, StatusCodes.Status400BadRequest, WithoutPrefix(refusal.Message));
            return;
        }
        SetClusterId(http);
        await PlainReply.BodyAsync(http, PlainReply.Json, Encode(hash));
    }

    public async Task DowngradeEnabledAsync(HttpContext http)
    {
        SetClusterId(http);
        try
        {
            bool isEnabled = await answers.IsDowngradeEnabledAsync(http.RequestAborted);
            await PlainReply.TextAsync(http, isEnabled ? "true" : "false", "text/plain");
        }
        catch (EtcdException e)
        {
            await PlainReply.ErrorAsync(http, StatusCodes.Status500InternalServerError, $"failed linearized read: {e.Message}");
        }
    }

    public void Dispose() => _hashes.Dispose();

    private string ClusterId => answers.ClusterId.ToString("x", CultureInfo.InvariantCulture);

    private void SetClusterId(HttpContext http) => http.Response.Headers[PeerHeaders.ClusterId] = ClusterId;

    // Compat: ends with a line end, as Go's JSON encoder leaves it.
    private Task WriteMembersAsync(HttpContext http)
    {
        var body = new ArrayBufferWriter<byte>();
        body.Write("["u8);
        IReadOnlyList<StoredMember> members = answers.Members;
        for (int i = 0; i < members.Count; i++)
        {
            if (i > 0)
                body.Write(","u8);
            body.Write(MemberJson.Encode(members[i]));
        }
        body.Write("]\n"u8);
        return PlainReply.BodyAsync(http, PlainReply.Json, body.WrittenMemory);
    }

    private async Task<PeerHash> HashInTurnAsync(long revision, CancellationToken cancellationToken)
    {
        await _hashes.WaitAsync(cancellationToken);
        try
        {
            return await s_threads.RunBlockingAsync(() => answers.HashKv(revision, cancellationToken));
        }
        finally
        {
            _hashes.Release();
        }
    }

    /// <returns>Null if the body is not the JSON of a question.</returns>
    private static async ValueTask<long?> ReadRevisionAsync(HttpContext http)
    {
        if (await PostedBody.ReadAsync(http.Request, MaxQuestionBytes, http.RequestAborted) is not { } body)
            return null;
        try
        {
            using JsonDocument question = JsonDocument.Parse(body);
            if (question.RootElement.ValueKind != JsonValueKind.Object)
                return null;
            if (!question.RootElement.TryGetProperty("revision", out JsonElement revision))
                return 0;
            return revision.ValueKind == JsonValueKind.Number && revision.TryGetInt64(out long number) ? number : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }

    /// <summary>Zero values are left out, as Go's <c>omitempty</c> does.</summary>
    private static ReadOnlyMemory<byte> Encode(PeerHash hash)
    {
        var text = new StringBuilder("{\"header\":{");
        if (hash.CurrentRevision != 0)
            text.Append(CultureInfo.InvariantCulture, $"\"revision\":{hash.CurrentRevision}");
        text.Append('}');
        if (hash.Hash != 0)
            text.Append(CultureInfo.InvariantCulture, $",\"hash\":{hash.Hash}");
        if (hash.CompactRevision != 0)
            text.Append(CultureInfo.InvariantCulture, $",\"compact_revision\":{hash.CompactRevision}");
        if (hash.HashRevision != 0)
            text.Append(CultureInfo.InvariantCulture, $",\"hash_revision\":{hash.HashRevision}");
        if (hash is { KeyCount: { } keys, AuthRevision: { } users })
            text.Append(CultureInfo.InvariantCulture, $",\"key_count\":{keys},\"auth_revision\":{users}");
        return Encoding.ASCII.GetBytes(text.Append('}').ToString());
    }

    private static string WithoutPrefix(string message) =>
        message.StartsWith("etcdserver: mvcc: ", StringComparison.Ordinal) ? message["etcdserver: ".Length..] : message;

    private static Task InternalErrorAsync(HttpContext http)
    {
        http.Response.StatusCode = StatusCodes.Status500InternalServerError;
        return PlainReply.TextAsync(http, """{"message":"Internal Server Error"}""", PlainReply.Json);
    }
}
