using Amazon.Runtime;
using Amazon.Runtime.Internal;
using Amazon.S3;

namespace Etcd.Archive.Stores.S3;

/// <summary>AWS's client without the query parameter <c>x-id</c>. It only names the operation, and other stores need not know it.</summary>
internal sealed class CompatibleS3Client(AWSCredentials credentials, AmazonS3Config config) : AmazonS3Client(credentials, config)
{
    protected override void CustomizeRuntimePipeline(RuntimePipeline pipeline)
    {
        base.CustomizeRuntimePipeline(pipeline);
        pipeline.AddHandlerAfter<Marshaller>(new OperationNameRemover());
    }

    private sealed class OperationNameRemover : PipelineHandler
    {
        public override Task<T> InvokeAsync<T>(IExecutionContext executionContext)
        {
            executionContext.RequestContext.Request.SubResources.Remove("x-id");
            return base.InvokeAsync<T>(executionContext);
        }
    }
}
