using Etcd.Audit.Records;
using Etcd.Grpc.Server;
using Etcd.Http;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Etcd.Api.Pipeline;

/// <summary>A request for an <see cref="HttpRoute"/>.</summary>
public sealed class HttpCall : PlainCall
{
    internal HttpCall(HttpContext context, HttpRoute route)
    {
        (Context, Served, Connection) = (context, route, context.Features.Get<ClientConnection>() ?? new ClientConnection());
        context.Features.Set(this);
    }

    public HttpContext Context { get; }

    public override string Route => Served.Path;

    public override ClientConnection Connection { get; }

    public override CancellationToken CancellationToken => Context.RequestAborted;

    public override bool IsLasting => Served.IsLasting;

    public override int? HttpStatus => Context.Response.StatusCode;

    public override Credentials Accepts =>
        CertificateUse.IsByHolder(Context.Request) ? Served.Accepts : Served.Accepts & ~Credentials.Certificate;

    internal override HttpRoute Served { get; }

    /// <summary>A call of the JSON gateway was recorded in its place.</summary>
    internal bool HasCarriedCall { get; set; }

    /// <summary>The call that a handler's request belongs to.</summary>
    public static HttpCall Of(HttpContext context) => context.Features.GetRequiredFeature<HttpCall>();

    public override string? GetHeader(string name) => Context.Request.Headers[name].ToString() is { Length: > 0 } value ? value : null;

    public override async ValueTask FlushAsync() => await Context.Response.BodyWriter.FlushAsync(CancellationToken);

    public override void CutOff() => Context.Abort();

    internal override void Describe(Subject subject)
    {
        if (Caller is null && BasicCredentials.Of(GetHeader("authorization")) is { } tried)
            subject.Add(Detail.User, tried.Name);
        if (Served.Describe is { } describe)
            describe(this, subject);
        else
            subject.Add(Detail.Path, Context.Request.Path.Value ?? "");
    }
}
