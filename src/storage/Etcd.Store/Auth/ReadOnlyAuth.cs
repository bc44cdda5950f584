namespace Etcd.Store.Auth;

/// <summary>What any thread may read of an <see cref="AuthStore"/>. Its members are documented there.</summary>
public sealed class ReadOnlyAuth(AuthStore store)
{
    public event Action? Changed
    {
        add => store.Changed += value;
        remove => store.Changed -= value;
    }

    public AuthView Current => store.Current;
}
