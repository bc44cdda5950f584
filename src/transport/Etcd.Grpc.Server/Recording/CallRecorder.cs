namespace Etcd.Grpc.Server;

/// <summary>Is told of every call that has ended, served or rejected, before its status is sent.</summary>
public interface ICallListener
{
    /// <summary>Must be fast, not block and not throw. Nothing of the call may be kept: its object serves the next one.</summary>
    void Ended(Call call, GrpcStatus status);
}

/// <summary>The last step of the request pipeline: tells all listeners. Add them before the server starts.</summary>
public sealed class CallRecorder
{
    private ICallListener[] _listeners = [];

    public void Add(ICallListener listener) => _listeners = [.. _listeners, listener];

    public void Record(Call call, GrpcStatus status)
    {
        foreach (ICallListener listener in _listeners)
            listener.Ended(call, status);
    }
}
