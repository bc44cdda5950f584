namespace Etcdctl.Commands.LocalConsole;

/// <summary>A member that serves the console, and the user for whom it takes this etcdctl.</summary>
/// <param name="User">Empty while authentication is off, or the member is not ready.</param>
internal sealed record Visit(MemberLink Link, bool IsReady, string User = "", bool MayMonitor = false);
