using Etcd.Foundation.Health;
using Etcd.Foundation.Logging;
using Etcd.Foundation.Remedies;
using Etcd.Server;
using Etcd.Store.V2;

namespace Etcd.Api.V2;

/// <summary>Tells the operator when <c>--enable-v2</c> leaves v2 keys open although v3's authentication is on.</summary>
internal sealed class OpenKeysWarning : IDisposable
{
    private readonly IMember _member;
    private readonly Logger _log;
    private int _wasOpen;

    public OpenKeysWarning(IMember member, Logger log)
    {
        (_member, _log) = (member, log);
        member.Auth.Changed += Check;
        Check();
    }

    public bool IsOpen => _member.Auth.Current.Enabled && _member.V2.ValueOf(V2Path.AuthEnabled) != "true";

    public void Declare(HealthChecks checks) => checks.Add("access-v2", HealthRisk.Security, () => !IsOpen ? [] :
    [
        new HealthProblem(
            Severity.Warning,
            "lets anybody read and write v2 keys although authentication is on; remove --enable-v2 from its settings and restart it")
        {
            Fix = Deployment.Current.Render(MachineAction.FindSetting, "enable.v2").Text,
        },
    ]);

    public void Dispose() => _member.Auth.Changed -= Check;

    private void Check()
    {
        int isOpen = IsOpen ? 1 : 0;
        if (Interlocked.Exchange(ref _wasOpen, isOpen) < isOpen)
        {
            _log.Warn(
                "authentication is enabled, but --enable-v2 lets anybody read and write v2 keys",
                ("cure", "remove --enable-v2, so that the v2 API needs the role root; or set --enable-v2=false"));
        }
    }
}
