using Aspire.Hosting.ApplicationModel;

namespace Etcd.Aspire.Hosting;

/// <summary>A member's <c>host:port</c> as a part of a connection string. Readers wait until the member listens.</summary>
internal sealed class MemberAddress(string resourceName) : IValueProvider, IManifestExpressionProvider
{
    public TaskCompletionSource<string> Source { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public string ValueExpression => $"{{{resourceName}.address}}";

    public async ValueTask<string?> GetValueAsync(CancellationToken cancellationToken = default) => await Source.Task.WaitAsync(cancellationToken);
}
