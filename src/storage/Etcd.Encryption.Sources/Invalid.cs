namespace Etcd.Encryption.Sources;

internal static class Invalid
{
    public static KeyException Key(string message, string fix, Exception? cause = null) => new(KeyError.Invalid, message, fix, cause);
}
