using System.IO.Pipelines;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Abstractions;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Etcd.Http;

/// <summary>Takes HTTP/1.1 requests directly from Kestrel, without the middleware pipeline, and gives them to their listener's handler.</summary>
/// <param name="draining">From then on each response closes its connection.</param>
internal sealed class HttpApplication(CancellationToken draining) : IHttpApplication<DefaultHttpContext>
{
    public DefaultHttpContext CreateContext(IFeatureCollection contextFeatures)
    {
        if (contextFeatures is not IHostContextContainer<DefaultHttpContext> container)
            return new DefaultHttpContext(contextFeatures);
        DefaultHttpContext context = container.HostContext ??= new DefaultHttpContext();
        context.Initialize(contextFeatures);
        return context;
    }

    /// <remarks>For most malformed bodies Kestrel throws an exception that it answers with status 400. For a trailer that is not text it throws one
    /// that counts as a fault of this program, and any client could fill the log with its stack.</remarks>
    public async Task ProcessRequestAsync(DefaultHttpContext context)
    {
        HeadCounter? heads = context.Features.Get<HeadCounter>();
        heads?.IsInRequest = true;
        if (draining.IsCancellationRequested)
            context.Response.Headers.Connection = "close";
        try
        {
            if (context.Features.Get<HttpRole>()?.Http is { } handler)
                await handler(context);
            else
                context.Response.StatusCode = StatusCodes.Status415UnsupportedMediaType;
        }
        catch (InvalidOperationException) when (!context.Response.HasStarted && IsBroken(context.Request.BodyReader))
        {
            context.Response.StatusCode = StatusCodes.Status400BadRequest;
        }
        finally
        {
            heads?.IsInRequest = false;
        }
    }

    public void DisposeContext(DefaultHttpContext context, Exception? exception) => context.Uninitialize();

    private static bool IsBroken(PipeReader body)
    {
        try
        {
            if (body.TryRead(out ReadResult rest))
                body.AdvanceTo(rest.Buffer.Start);
            return false;
        }
        catch (InvalidOperationException)
        {
            return true;
        }
    }
}
