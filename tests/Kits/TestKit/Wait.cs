using System.Diagnostics;
using System.Runtime.CompilerServices;

namespace Etcd.TestKit;

/// <summary>Waits for a condition. Each method throws a <see cref="TimeoutException"/> that says what is missing.</summary>
public static class Wait
{
    private const int MinPauseMilliseconds = 5, MaxPauseMilliseconds = 1000;

    /// <summary>How long a test waits for anything that must happen. It ends a test that hangs, and no test measures speed by it.</summary>
    public static TimeSpan Limit { get; } = TimeSpan.FromMinutes(3);

    /// <param name="log">Is read after a timeout, for the message.</param>
    public static void Until(Func<bool> holds, [CallerArgumentExpression(nameof(holds))] string what = "", Func<string>? log = null)
    {
        for (long began = Stopwatch.GetTimestamp(), asked = began; !holds(); asked = Stopwatch.GetTimestamp())
            Thread.Sleep(NextPause(began, asked, what, log));
    }

    /// <inheritdoc cref="Until"/>
    public static Task UntilAsync(Func<bool> holds, [CallerArgumentExpression(nameof(holds))] string what = "", Func<string>? log = null) =>
        UntilAsync(() => Task.FromResult(holds()), what, log);

    /// <inheritdoc cref="Until"/>
    public static Task UntilAsync(
        Func<Task<bool>> holds, [CallerArgumentExpression(nameof(holds))] string what = "", Func<string>? log = null) =>
        UntilAsync(async () => await holds() ? null : what, log);

    /// <param name="obstacle">Says what is still awaited, or null if nothing is.</param>
    public static async Task UntilAsync(Func<Task<string?>> obstacle, Func<string>? log = null)
    {
        for (long began = Stopwatch.GetTimestamp(), asked = began; await obstacle() is { } what; asked = Stopwatch.GetTimestamp())
            await Task.Delay(NextPause(began, asked, what, log), TestContext.Current.CancellationToken);
    }

    /// <summary>Reads a value until it is the wanted one, and returns it.</summary>
    public static async Task<T> ForAsync<T>(
        Func<Task<T>> read, Func<T, bool> isWanted, [CallerArgumentExpression(nameof(isWanted))] string what = "")
    {
        T value = default!;
        await UntilAsync(async () => isWanted(value = await read()), what, () => $"{value}");
        return value;
    }

    /// <summary>Waits until a server accepts a call, for example once it listens or has a leader. Other exceptions pass.</summary>
    public static async Task<T> WhileThrowsAsync<T, TException>(Func<Task<T>> call, Func<TException, bool> isTooEarly)
        where TException : Exception
    {
        T result = default!;
        await UntilAsync(async () =>
        {
            try
            {
                result = await call();
                return null;
            }
            catch (TException failure) when (isTooEarly(failure))
            {
                return failure.Message;
            }
        });
        return result;
    }

    /// <summary>Waits for a text in a log, whose lines arrive a little after what they report.</summary>
    public static void ForText(Func<string> log, string text) => Until(() => log().Contains(text, StringComparison.Ordinal), text, log);

    /// <inheritdoc cref="ForText"/>
    public static Task ForTextAsync(Func<string> log, string text) =>
        UntilAsync(() => log().Contains(text, StringComparison.Ordinal), text, log);

    /// <summary>A pause is as long as the check before it, because checks that start a program take the servers' processor time.</summary>
    private static TimeSpan NextPause(long began, long asked, string what, Func<string>? log)
    {
        TimeSpan waited = Stopwatch.GetElapsedTime(began);
        if (waited > Limit)
            throw new TimeoutException($"waited {Limit.TotalSeconds} s in vain: {what}\n{log?.Invoke()}");
        double pause = Math.Max(Stopwatch.GetElapsedTime(asked).TotalMilliseconds, waited.TotalMilliseconds / 20);
        return TimeSpan.FromMilliseconds(Math.Clamp(pause, MinPauseMilliseconds, MaxPauseMilliseconds));
    }
}
