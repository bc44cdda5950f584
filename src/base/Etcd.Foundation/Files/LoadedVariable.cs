namespace Etcd.Foundation.Files;

/// <summary>A variable whose value came from a credential of systemd.</summary>
/// <param name="Reference">What it was set to, such as <c>%d/token</c>.</param>
/// <param name="Related">The variable itself and those of its service's login. A fix that names one of them concerns it.</param>
/// <param name="HowToChange">It reads the unit, so it is called only after a failure.</param>
public sealed record LoadedVariable(string Reference, IReadOnlyList<string> Related, Func<string> HowToChange);
