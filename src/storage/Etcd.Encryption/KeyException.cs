using Etcd.Foundation.Remedies;

namespace Etcd.Encryption;

public enum KeyError
{
    /// <summary>The data is encrypted, and no key was given.</summary>
    Missing,

    /// <summary>None of the given keys opens the data.</summary>
    Wrong,

    /// <summary>A source cannot be used for the time being: Vault is sealed or does not respond.</summary>
    Unavailable,

    /// <summary>A setting or a key file is wrong, or the data has a newer format. Waiting does not help.</summary>
    Invalid,
}

/// <summary>There is no key for the data. Damaged data is a <see cref="Foundation.CorruptException"/> instead.</summary>
public sealed class KeyException(KeyError error, string message, string fix, Exception? cause = null)
    : FixableException(message, fix, cause)
{
    public KeyError Error => error;
}
