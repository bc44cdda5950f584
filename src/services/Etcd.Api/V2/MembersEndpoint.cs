using System.Buffers;
using System.Globalization;
using System.Text.Json;
using Etcd.Foundation.GoText;
using Etcd.Http;
using Etcd.Protocol.Errors;
using Etcd.Server;
using Etcd.Store.Membership;
using Microsoft.AspNetCore.Http;

namespace Etcd.Api.V2;

/// <summary><c>/v2/members</c>: the members of the cluster, and changes of them (docs/formats/v2.md#members).</summary>
internal sealed class MembersEndpoint(IMember member, V2Reply reply, V2Callers callers)
{
    private const string Allowed = "GET,POST,DELETE,PUT", Json = "application/json";

    /// <param name="rest">Decoded path after <c>/v2/members</c>.</param>
    /// <exception cref="V2HttpException">Refused.</exception>
    public async Task HandleAsync(HttpContext context, string rest)
    {
        string method = context.Request.Method;
        if (method is not ("GET" or "POST" or "DELETE" or "PUT"))
        {
            await PlainReply.MethodNotAllowedAsync(context, Allowed);
            return;
        }
        if (method != "GET")
            await callers.RequireRootAsync(context, V2Right.Membership);
        reply.SetClusterId(context);
        string id = rest.StartsWith('/') ? rest[1..] : rest;
        if (method == "GET")
            Show(context, id);
        else if (method == "POST")
            await AddAsync(context);
        else if (id.Length == 0)
            await PlainReply.ErrorAsync(context, StatusCodes.Status405MethodNotAllowed, "Method Not Allowed");
        else
            await ChangeAsync(context, id);
    }

    private void Show(HttpContext context, string what)
    {
        if (what.Length == 0)
        {
            V2Reply.Write(context, StatusCodes.Status200OK, member.Cluster.Current.Members, WriteMembers);
            return;
        }
        if (what != "leader")
            throw new V2HttpException(StatusCodes.Status404NotFound, "Not found");
        StoredMember leader = member.Cluster.Current.Find(member.LeaderId) ?? throw new V2HttpException(StatusCodes.Status503ServiceUnavailable, "During election");
        V2Reply.Write(context, StatusCodes.Status200OK, leader, WriteMemberLine);
    }

    private async Task AddAsync(HttpContext context)
    {
        IReadOnlyList<string> urls = await ReadPeerUrlsAsync(context.Request);
        IReadOnlyList<StoredMember> members;
        try
        {
            members = await ProposeAsync(context, new MembershipRequest(MembershipAction.Add, 0, urls));
        }
        catch (EtcdException refused) when (refused.Error == EtcdError.MemberExists)
        {
            throw new V2HttpException(StatusCodes.Status409Conflict, MembershipError.IdExists.Message());
        }
        catch (EtcdException refused) when (refused.Error == EtcdError.PeerUrlExists)
        {
            throw new V2HttpException(StatusCodes.Status409Conflict, MembershipError.PeerUrlExists.Message());
        }
        V2Reply.Write(context, StatusCodes.Status201Created, members.First(added => added.PeerUrls.SequenceEqual(urls)), WriteMemberLine);
    }

    private async Task ChangeAsync(HttpContext context, string idText)
    {
        if (!ulong.TryParse(idText, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out ulong id))
            throw NoSuchMember(idText);
        bool isRemoval = context.Request.Method == "DELETE";
        IReadOnlyList<string> urls = isRemoval ? [] : await ReadPeerUrlsAsync(context.Request);
        try
        {
            await ProposeAsync(context, new MembershipRequest(isRemoval ? MembershipAction.Remove : MembershipAction.Update, id, urls));
        }
        catch (EtcdException refused) when (refused.Error == EtcdError.MemberNotFound)
        {
            throw isRemoval && member.Cluster.Current.IsRemoved(id)
                ? new V2HttpException(StatusCodes.Status410Gone, $"Member permanently removed: {id:x}")
                : NoSuchMember(id.ToString("x", CultureInfo.InvariantCulture));
        }
        catch (EtcdException refused) when (refused.Error == EtcdError.PeerUrlExists)
        {
            throw new V2HttpException(StatusCodes.Status409Conflict, MembershipError.PeerUrlExists.Message());
        }
        context.Response.StatusCode = StatusCodes.Status204NoContent;
    }

    private async ValueTask<IReadOnlyList<StoredMember>> ProposeAsync(HttpContext context, MembershipRequest request)
    {
        if (member.FindRejectionWithoutQuorum(request) is { } rejection)
            throw new EtcdException(rejection);
        await callers.ConfirmAsync(context, V2Right.Membership);
        return await member.ChangeMembershipAsync(request, context.RequestAborted);
    }

    private async ValueTask<IReadOnlyList<string>> ReadPeerUrlsAsync(HttpRequest request)
    {
        // Compat: only a type with parameters may be written in capitals.
        string type = request.ContentType ?? "";
        int semicolon = type.IndexOf(';', StringComparison.Ordinal);
        if (semicolon >= 0)
            type = type[..semicolon].ToLowerInvariant().Trim();
        if (type != Json)
            throw new V2HttpException(StatusCodes.Status415UnsupportedMediaType, $"Bad Content-Type {type}, accept application/json");
        byte[] body = await JsonBody.ReadAsync(request) ?? throw new V2HttpException(StatusCodes.Status400BadRequest, "http: request body too large");
        try
        {
            using JsonDocument json = JsonDocument.Parse(body);
            if (!PeerUrls.TryNormalize([.. JsonBody.Texts(json.RootElement, "peerURLs") ?? []], out IReadOnlyList<string>? urls, out string? problem))
                throw new V2HttpException(StatusCodes.Status400BadRequest, problem);
            return urls;
        }
        catch (JsonException problem)
        {
            throw new V2HttpException(StatusCodes.Status400BadRequest, JsonBody.Explain(body, problem));
        }
        catch (FormatException problem)
        {
            throw new V2HttpException(StatusCodes.Status400BadRequest, problem.Message);
        }
    }

    private static V2HttpException NoSuchMember(string id) => new(StatusCodes.Status404NotFound, $"No such member: {id}");

    private static void WriteMembers(IBufferWriter<byte> output, IReadOnlyList<StoredMember> members)
    {
        output.Write("{\"members\":["u8);
        for (int i = 0; i < members.Count; i++)
        {
            if (i > 0)
                output.Write(","u8);
            WriteMember(output, members[i]);
        }
        output.Write("]}\n"u8);
    }

    private static void WriteMemberLine(IBufferWriter<byte> output, StoredMember shown)
    {
        WriteMember(output, shown);
        output.Write("\n"u8);
    }

    private static void WriteMember(IBufferWriter<byte> output, StoredMember shown)
    {
        output.Write("{\"id\":"u8);
        GoJson.WriteString(output, shown.Id.ToString("x", CultureInfo.InvariantCulture));
        output.Write(",\"name\":"u8);
        GoJson.WriteString(output, shown.Name);
        output.Write(",\"peerURLs\":"u8);
        JsonText.WriteList(output, shown.PeerUrls);
        output.Write(",\"clientURLs\":"u8);
        JsonText.WriteList(output, shown.ClientUrls);
        output.Write("}"u8);
    }
}
