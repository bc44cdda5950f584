using Etcd.Foundation.GoText;
using Etcd.Http;
using Etcd.Server;
using Microsoft.AspNetCore.Http;

namespace Etcd.Api.V2;

/// <summary><c>/v2/machines</c>: where the members serve clients, as one line of text.</summary>
internal sealed class MachinesEndpoint(IMember member)
{
    public Task HandleAsync(HttpContext context)
    {
        if (!HttpMethods.IsGet(context.Request.Method) && !HttpMethods.IsHead(context.Request.Method))
            return PlainReply.MethodNotAllowedAsync(context, "GET,HEAD");
        IEnumerable<string> urls = member.Cluster.Current.Members.SelectMany(static shown => shown.ClientUrls);
        return PlainReply.TextAsync(context, string.Join(", ", urls.Order(GoStringComparer.Instance)));
    }
}
