namespace Etcd.Client.Extensions;

/// <summary>For interfaces of .NET that have no asynchronous methods.</summary>
internal static class Blocking
{
    // On the thread pool: a synchronization context of the caller's would wait for the caller.
    public static T Wait<T>(Func<Task<T>> work) => Task.Run(work).GetAwaiter().GetResult();

    public static void Wait(Func<Task> work) => Task.Run(work).GetAwaiter().GetResult();
}
