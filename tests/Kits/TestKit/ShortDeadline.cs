namespace Etcd.TestKit;

/// <summary>For calls that say what is wrong only when their deadline has passed.</summary>
public static class ShortDeadline
{
    private const int FirstMilliseconds = 200, LastMilliseconds = 20_000;

    /// <summary>Repeats the call with longer deadlines: on a busy machine a short one passes before the first attempt to connect has failed.</summary>
    /// <returns>The first result that names a cause, or the last one.</returns>
    public static async Task<T> GrowUntilAsync<T>(Func<TimeSpan, Task<T>> call, Func<T, bool> namesCause)
    {
        for (int milliseconds = FirstMilliseconds; ; milliseconds *= 2)
        {
            T result = await call(TimeSpan.FromMilliseconds(milliseconds));
            if (namesCause(result) || milliseconds > LastMilliseconds)
                return result;
        }
    }
}
