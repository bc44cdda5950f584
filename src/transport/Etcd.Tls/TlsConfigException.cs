using Etcd.Foundation.Remedies;

namespace Etcd.Tls;

/// <summary>Settings or files that cannot work. The fix names the file and the field.</summary>
public sealed class TlsConfigException(string message, string fix) : FixableException(message, fix);
