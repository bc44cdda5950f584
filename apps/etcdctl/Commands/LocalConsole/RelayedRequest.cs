namespace Etcdctl.Commands.LocalConsole;

/// <summary>All that a member gets of a browser's request. Its cookies and other headers stay here.</summary>
/// <param name="Target">Path and query.</param>
internal sealed record RelayedRequest(HttpMethod Method, string Target, byte[]? Body = null, string? ContentType = null);
