using System.Runtime.InteropServices;
using Etcd.Foundation;

namespace Etcd.Cli;

/// <summary>Ctrl-C or a polite kill: ends a command that has something to clean up, and kills the program otherwise.</summary>
public sealed class Interruption : IDisposable
{
    /// <summary>The error of a command that was interrupted before its work was done. It begins with Go's text.</summary>
    public const string Message = "context canceled: the command was interrupted";

    private readonly CancellationTokenSource _source = new();
    private readonly List<PosixSignalRegistration> _registrations = [];
    private bool _isHandled;

    /// <summary>The signals that interrupt. The process listens for them only when a command handles them, because listening takes a
    /// thread.</summary>
    public IReadOnlyList<PosixSignal> Signals { get; init; } = [];

    /// <summary>The running command waits on <see cref="Token"/> and ends by itself.</summary>
    public bool IsHandled
    {
        get => _isHandled;
        set
        {
            _isHandled = value;
            if (value)
                Listen();
        }
    }

    public CancellationToken Token => _source.Token;

    /// <summary>Tells the command.</summary>
    /// <returns>False if no command handles it: the signal should have its usual effect.</returns>
    public bool Raise()
    {
        if (!IsHandled)
            return false;
        _source.Cancel();
        return true;
    }

    /// <summary>From here on, a signal that kills the program raises <see cref="ProcessEnd.Exiting"/> first.</summary>
    internal void Listen()
    {
        if (_registrations.Count == 0)
            _registrations.AddRange(Signals.Select(signal => PosixSignalRegistration.Create(signal, OnSignal)));

        void OnSignal(PosixSignalContext context)
        {
            context.Cancel = Raise();
            if (!context.Cancel)
                ProcessEnd.RaiseExiting();
        }
    }

    public void Dispose()
    {
        foreach (PosixSignalRegistration registration in _registrations)
            registration.Dispose();
        _source.Dispose();
    }
}
