namespace Etcd.Client.Extensions;

/// <summary>The keys that a service of the first client needs, so that the health check can look for a permission.</summary>
/// <param name="Service">For the message, such as "the cache".</param>
/// <param name="Prefix">Without the client's own prefix.</param>
internal sealed record UsedPrefix(string Service, string Prefix);
